package dev.mesh.remote;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import dev.mesh.client.ClientException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Tests {@code POST /v1/tasks?wait}, whose submission waits for the end of its task. */
abstract class WaitCases extends RemoteFixture {
  private static JsonNode submit(String id, String kind, String wait) {
    return mesh.client()
        .post(
            "/v1/tasks?wait=" + wait,
            JsonNodeFactory.instance
                .objectNode()
                .put("id", id)
                .put("kind", kind)
                .put("payload", id));
  }

  @Test
  void answersANewAndARepeatedTaskAlike() {
    JsonNode first = submit("watched-echo", "echo", "20s");

    assertEquals("watched-echo", first.path("result").asText());
    assertEquals(first, submit("watched-echo", "echo", "20s"));
    assertEquals(
        Optional.of("conflict"),
        assertThrows(ClientException.class, () -> submit("watched-echo", "other", "20s")).code());
  }

  @Test
  void showsWhyATaskIsOpenWhenTheWaitIsOver() {
    for (int repetition = 0; repetition < 2; repetition++) {
      JsonNode open = submit("watched-open", "watched-by-nobody", "50ms");

      assertEquals("queued", open.path("status").asText());
      assertTrue(open.has("why") && open.has("history"), open::toString);
    }
    mesh.client().delete("/v1/tasks/watched-open");
  }

  @Test
  void endsTheWaitWithACancel() {
    CompletableFuture<JsonNode> answer =
        CompletableFuture.supplyAsync(
            () -> submit("watched-cancel", "watched-by-nobody", "20s"),
            work -> new Thread(work).start());
    until(() ->
        ClientException.unless("not-found", () -> mesh.client().delete("/v1/tasks/watched-cancel"))
            .isPresent());

    assertEquals("cancelled", answer.join().path("status").asText());
  }
}
