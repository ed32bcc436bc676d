package dev.mesh.task.replay.calls;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.json.MeshJson;
import dev.mesh.json.roundtrip.WrittenValue;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.task.failure.Refusals;
import dev.mesh.task.replay.flow.RunThreads;
import dev.mesh.task.replay.history.HandlerRules;
import dev.mesh.task.replay.history.RunHistory;
import dev.mesh.task.replay.history.RunWarnings;
import dev.mesh.task.replay.history.UnsentRequests;
import dev.mesh.task.replay.host.RunHost;
import dev.mesh.task.steps.Checkpoint;
import dev.mesh.task.steps.WrongVersion;
import dev.mesh.task.transfer.ChunkSources;
import dev.mesh.wire.ExactJson;
import dev.mesh.wire.JsonFields;
import dev.mesh.workflow.Kind;
import java.io.IOException;
import java.util.Optional;
import java.util.function.Supplier;

/** The checkpoints of a run's open steps. They share one note, a JSON object. Thread-safe. */
public final class Checkpoints {
  private static final int MAX_BYTES = EntryKind.CHECKPOINTS.maxNoteBytes();

  private static final ObjectMapper MAPPER = ExactJson.newMapper();

  private final RunHistory history;
  private final UnsentRequests unsent;
  private final RunHost host;
  private final Calls calls;
  private final Supplier<HandlerRules> rules;
  private final RunWarnings warnings;

  /** The JSON of each value as a text, so that no number is changed; null until {@link #load}. */
  private ObjectNode byStep;

  private boolean hasWarned;

  public Checkpoints(
      RunHistory history,
      UnsentRequests unsent,
      RunHost host,
      Calls calls,
      Supplier<HandlerRules> rules,
      RunWarnings warnings) {
    this.rules = rules;
    this.warnings = warnings;
    this.calls = calls;
    this.history = history;
    this.unsent = unsent;
    this.host = host;
  }

  /** Returns the checkpoint for one try of a step. Call {@link #load} before. */
  Checkpoint of(String step, ChunkSources.Source attempt) {
    return new Checkpoint() {
      @Override
      public <T> Optional<T> load(Class<T> type) {
        try {
          return find(step).map(json -> MeshJson.read(Bytes.utf8(json).toArray(), type));
        } catch (IllegalArgumentException e) {
          throw new WrongVersion(
              "step '%s' cannot use its checkpoint: %s".formatted(step, e.getMessage()));
        }
      }

      @Override
      public void save(Object value) throws InterruptedException {
        checkOutsideTransaction(step);
        String json = jsonOf(step, value);
        // A try that has timed out must not move the next one past text that is withdrawn.
        attempt.unlessEnded(() -> put(step, json));
        attempt.beat();
        unsent.sendResults();
        attempt.beat();
      }
    };
  }

  /** Only warns the exact kinds of release 0.6, whose transactions may have no writes. */
  private void checkOutsideTransaction(String step) {
    if (!rules.get().hasExactKind() || !RunThreads.guard.isInTransaction()) {
      return;
    }
    String problem =
        "step '%s' saves a checkpoint inside a transaction, so after a rollback its next try would skip work; save it outside the transaction and its callbacks, or make the transaction read-only"
            .formatted(step);
    Kind<?, ?> kind = rules.get().policy().orElseThrow().kind();
    if (kind.isJob() || kind.waitsForFix()) {
      throw calls.end().refuse(problem);
    }
    warnings.add(problem);
  }

  private String jsonOf(String step, Object value) {
    WrittenValue written;
    try {
      written = calls.values().writeOwn(value, Optional.empty());
    } catch (IllegalArgumentException e) {
      throw calls.values().hasFixMark()
          ? calls
              .end()
              .refuse(
                  "step '%s' saves a checkpoint, but the mesh %s".formatted(step, e.getMessage()))
          : e;
    }
    Bytes json = calls.accept("the checkpoint of step '%s'".formatted(step), written);
    if (written.hasClasses()) {
      unsent.expectAdditions(EntryKind.CHECKPOINTS.entry());
    }
    return json.asUtf8();
  }

  /**
   * Reads the note, and drops the checkpoints of ended steps. Call this on the handler's thread.
   */
  synchronized void load() {
    if (byStep == null) {
      byStep = JsonNodeFactory.instance.objectNode();
      history
          .find(EntryKind.CHECKPOINTS)
          .ifPresent(it -> byStep.setAll((ObjectNode) parse(it.value())));
    }
    byStep
        .properties()
        .removeIf(
            it -> history.has(it.getKey()) || history.has(EntryKind.FAILED.entry(it.getKey())));
  }

  private static JsonNode parse(Bytes note) {
    try {
      return MAPPER.readTree(note.toArray());
    } catch (IOException e) {
      throw new WrongVersion("another library has written the checkpoints: " + e.getMessage());
    }
  }

  private synchronized Optional<String> find(String step) {
    return Optional.ofNullable(byStep.path(step).textValue());
  }

  private synchronized void put(String step, String json) {
    Bytes note = Bytes.wrap(JsonFields.compact(byStep.deepCopy().put(step, json)));
    if (note.length() > MAX_BYTES) {
      throw Refusals.of(
          "with that of step '%s', the checkpoints have %d bytes, more than %d; save only a position"
              .formatted(step, note.length(), MAX_BYTES));
    }
    byStep.put(step, json);
    if (host.takesNotes()) {
      unsent.addResult(EntryKind.CHECKPOINTS.entry(), note);
    } else if (!hasWarned) {
      hasWarned = true;
      host.warn("peers of 0.3 store no checkpoints, so step '%s' may begin afresh".formatted(step));
    }
  }
}
