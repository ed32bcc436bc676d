package dev.mesh.task.calls;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import dev.mesh.failures.Failures;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.task.Task;
import dev.mesh.task.TasksException;
import dev.mesh.task.actor.LedgerClient;
import dev.mesh.task.ledger.TaskContents;
import dev.mesh.task.replay.history.Release02Times;
import dev.mesh.wire.ExactJson;
import dev.mesh.wire.JsonFields;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Recognizes a repeated task whose payload is the same JSON in other bytes. Its fields may be in
 * another order, it may lack or add the white space in which a library keeps types, or release 0.2
 * may have written its times, see {@link Release02Times}.
 */
final class RepeatedPayloads {

  private static final ObjectMapper EXACT =
      ExactJson.newMapper().enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);

  private RepeatedPayloads() {}

  /** Returns a task in the form that the ledger has under its id; empty if that task is another. */
  static CompletionStage<Optional<TaskContent>> find(LedgerClient ledgers, Task task) {
    JsonNode json = parse(task.payload());
    if (json.isMissingNode()) {
      return CompletableFuture.completedStage(Optional.empty());
    }
    return ledgers
        .call(
            ledgers.ledgerOf(task.id()),
            number -> new Call.Get(number, task.id(), 0),
            Duration.ZERO)
        .thenApply(answer -> ((Answer.Found) answer).task().record().content())
        .thenApply(stored ->
            forms(task.payload(), json, stored.payload())
                .map(it -> TaskContents.of(task.payload(it)))
                .filter(stored::mayBeRepeatedBy)
                .findAny());
  }

  /**
   * Sends a signal, and after a conflict its JSON alone, as release 0.4 has sent an equal value.
   * The ledger keeps only a checksum to compare with.
   */
  static CompletionStage<Answer> sendSignal(
      Bytes value, Function<Bytes, CompletionStage<Answer>> send) {
    return send.apply(value)
        .exceptionallyCompose(failure ->
            Failures.unwrap(failure) instanceof TasksException it
                    && it.code() == TasksException.Code.CONFLICT
                    && !typesOf(value).isEmpty()
                    && !parse(value).isMissingNode()
                ? send.apply(withoutTypes(value))
                : CompletableFuture.failedStage(failure));
  }

  /**
   * Returns the bytes that an equal payload may have.
   *
   * @param stored the payload in the ledger; empty if the ledger has kept only its digest
   */
  private static Stream<Bytes> forms(Bytes payload, JsonNode json, Bytes stored) {
    Bytes types = typesOf(payload);
    boolean hasSameTypes =
        types.isEmpty() || typesOf(stored).isEmpty() || types.equals(typesOf(stored));
    return Stream.of(
            Stream.of(stored).filter(it -> hasSameTypes && parse(it).equals(json)),
            Stream.of(withoutTypes(payload)),
            Release02Times.forms(json).map(it -> Bytes.wrap(JsonFields.compact(it))))
        .flatMap(it -> it);
  }

  private static Bytes withoutTypes(Bytes payload) {
    return payload.slice(0, payload.length() - typesOf(payload).length());
  }

  /** Returns the white space after the JSON. */
  private static Bytes typesOf(Bytes payload) {
    int end = payload.length();
    while (end > 0 && " \t\r\n".indexOf(payload.at(end - 1)) >= 0) {
      end--;
    }
    return payload.slice(end, payload.length() - end);
  }

  private static JsonNode parse(Bytes payload) {
    try {
      return EXACT.readTree(payload.toArray());
    } catch (IOException noJson) {
      return MissingNode.getInstance();
    }
  }
}
