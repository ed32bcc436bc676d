package dev.mesh.cli.task;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.cli.client.AnyValue;
import dev.mesh.client.StoredHistory;
import dev.mesh.client.TaskCalls;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.task.Task;
import dev.mesh.task.TaskStatus;
import java.util.stream.Stream;
import picocli.CommandLine.Option;

/** The filters of {@code mesh tasks} for a call of {@code version}. They read each history. */
final class VersionOptions {
  @Option(
      names = "--with-version",
      parameterConsumer = AnyValue.class,
      paramLabel = "NAME",
      description =
          "List only open and failed tasks for which version(NAME) was true. They need that call. Needs --kind.")
  private String with;

  @Option(
      names = "--without-version",
      parameterConsumer = AnyValue.class,
      paramLabel = "NAME",
      description =
          "List only open and failed tasks that have begun, and for which version(NAME) was never true. They may need the old branch. Needs --kind.")
  private String without;

  boolean isGiven() {
    return with != null || without != null;
  }

  /** Refuses a name that no version can have. */
  void check() {
    Stream.of(with, without).flatMap(Stream::ofNullable).forEach(Task::checkStep);
  }

  boolean accepts(TaskCalls tasks, JsonNode listed) {
    if (!isGiven()) {
      return true;
    }
    TaskStatus status = TaskStatus.parse(listed.path("status").asText());
    return (!status.terminal() || status == TaskStatus.FAILED)
        && StoredHistory.unlessDropped(() -> StoredHistory.read(tasks, listed.path("id").asText()))
            .filter(it -> matches(it, listed.path("attempt").asInt() > 0))
            .isPresent();
  }

  private boolean matches(StoredHistory history, boolean hasRun) {
    return (with == null
            || history
                .find(EntryKind.VERSION.entry(with))
                .filter(it -> !it.equals(HistoryEntry.RETIRED))
                .isPresent())
        && (without == null
            || ((hasRun || history.hasBegun()) && !history.has(EntryKind.VERSION.entry(without))));
  }
}
