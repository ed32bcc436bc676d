package dev.mesh.task.calls;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.task.Task;
import dev.mesh.task.actor.LedgerClient;
import dev.mesh.task.replay.Release02Times;
import dev.mesh.task.service.TaskContents;
import dev.mesh.wire.ExactJson;
import dev.mesh.wire.JsonFields;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Recognizes a task whose Java object release 0.2 has written differently, see {@link
 * Release02Times}.
 */
final class OldPayloads {

  private static final ObjectMapper EXACT =
      ExactJson.newMapper().enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);

  private OldPayloads() {}

  /** Returns a task in the form that the ledger has under its id; empty if that task is another. */
  static CompletionStage<Optional<TaskContent>> find(LedgerClient ledgers, Task task) {
    JsonNode payload = parse(task.payload());
    if (Release02Times.forms(payload).skip(1).findAny().isEmpty()) {
      return CompletableFuture.completedStage(Optional.empty());
    }
    return ledgers
        .find(task.id())
        .thenApply(
            stored ->
                Release02Times.forms(payload)
                    .map(it -> TaskContents.of(task.payload(Bytes.wrap(JsonFields.compact(it)))))
                    .filter(stored.record().content()::mayBeRepeatedBy)
                    .findAny());
  }

  private static JsonNode parse(Bytes payload) {
    try {
      return EXACT.readTree(payload.toArray());
    } catch (IOException noJson) {
      return MissingNode.getInstance();
    }
  }
}
