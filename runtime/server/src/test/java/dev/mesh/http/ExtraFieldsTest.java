package dev.mesh.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.List;
import org.junit.jupiter.api.Test;

class ExtraFieldsTest extends RouteTest {
  private static final String TASK =
      "{\"id\":\"a\",\"kind\":\"echo\",\"payload\":\"hi\",\"comment\":\"mine\"}";

  @Test
  void acceptsATaskWithAnExtraFieldAndWarns() throws Exception {
    for (int status : List.of(202, 200)) {
      HttpResponse<String> response = send("POST", "/v1/tasks", TASK);
      assertEquals(status, response.statusCode(), response.body());
      assertTrue(json(response).path("warning").asText().contains("no field 'comment'"));
    }
    assertEquals("hi", json(get("/v1/tasks/a")).path("result").asText());
  }

  @Test
  void warnsOfZeroRetriesThatATypedKindWouldIgnore() throws Exception {
    String pauses = ",\"backoff\":{\"first\":\"1s\",\"longest\":\"1s\"}";
    String task = "{\"kind\":\"pay\",\"retries\":0%s}";

    String warning = json(send("POST", "/v1/tasks", task.formatted(""))).path("warning").asText();
    assertTrue(warning.startsWith("0 retries without a 'backoff'"), warning);
    assertFalse(json(send("POST", "/v1/tasks", task.formatted(pauses))).has("warning"));
  }

  @Test
  void warnsOnlyInTheLineThatHasAnExtraField() throws Exception {
    String lines = TASK + "\n{\"kind\":\"echo\"}\n{\"kind\":\"echo\",\"comment\":1,\"retrys\":1}";
    List<JsonNode> answers =
        http.send(
                request("/v1/tasks")
                    .header("Content-Type", "application/x-ndjson")
                    .POST(BodyPublishers.ofString(lines))
                    .build(),
                BodyHandlers.ofString())
            .body()
            .lines()
            .map(RouteTest::parse)
            .toList();
    assertTrue(answers.get(0).has("status") && answers.get(0).has("warning"), answers::toString);
    assertFalse(answers.get(1).has("warning"));
    assertTrue(answers.get(2).path("message").asText().contains("did you mean 'retries'?"));
  }
}
