package dev.mesh.http;

import static dev.mesh.testing.Patience.scaledSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTimeout;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.http.api.Problem;
import dev.mesh.http.body.Json;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

/** Sends texts that are long enough to overflow the stack, or to keep a thread busy. */
class LongInputTest extends RouteTest {
  @Test
  void answersLongAndDeepRequests() throws Exception {
    String task = "{\"kind\":\"echo\",\"%s\":%s}";
    String parts = "\"" + "1s".repeat(2_000) + "\"";
    assertAnswer(202, "id", send("POST", "/v1/tasks", task.formatted("deadline", parts)));
    assertAnswer(400, "a duration", get("/v1/report?timeframe=" + "1s".repeat(1_000) + "x"));
    assertAnswer(202, "id", send("POST", "/v1/tasks", task.formatted("payload", nested(999))));
    assertAnswer(
        400, "nesting depth", send("POST", "/v1/tasks", task.formatted("payload", nested(1_000))));
    assertAnswer(400, "too deep", send("POST", "/mcp", nested(1_001)));
    assertAnswer(400, "cannot be followed", get("/v1/live?a=/v1/tasks" + "/a".repeat(340) + "%5E"));

    String schedule = "{\"when\":\"%s\",\"task\":{\"kind\":\"echo\"}}";
    String cron = "1|".repeat(500) + "1 * * * *";
    assertAnswer(400, "1009 characters", send("PUT", "/v1/schedules/a", schedule.formatted(cron)));
    String ages = "every PT999999999999999H";
    assertAnswer(400, "no interval", send("PUT", "/v1/schedules/a", schedule.formatted(ages)));
  }

  @Test
  void refusesALongDuplicateNameAtOnce() {
    String name = "a".repeat(49_000);
    byte[] json = "{\"%s\":1,\"%s\":2}".formatted(name, name).getBytes(StandardCharsets.UTF_8);
    Problem refusal =
        assertTimeout(
            scaledSeconds(5), () -> assertThrows(Problem.class, () -> Json.readTree(json)));
    assertTrue(refusal.getMessage().startsWith("this is not JSON: Duplicate field"));
  }

  private static String nested(int depth) {
    return "[".repeat(depth) + "]".repeat(depth);
  }

  private static void assertAnswer(int status, String part, HttpResponse<String> response) {
    assertEquals(status, response.statusCode(), response.body());
    assertTrue(response.body().contains(part), response.body());
  }
}
