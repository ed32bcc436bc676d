package dev.mesh.http.scope;

import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.task.Tasks;
import dev.mesh.task.data.TaskHistory;
import dev.mesh.task.replay.host.StepRequest;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * The children of a running task, for one of its reports. An id such as {@code orders:17} looks
 * like that of a child of {@code orders}, and may be anybody's. It means a sibling only if the
 * parent has started a child of that name, because the ledger then takes that child's true id. The
 * history is read at the first question.
 */
final class Family {
  private final Tasks tasks;
  private final String parent;
  private final List<StepRequest> report;
  private final Set<String> started = ConcurrentHashMap.newKeySet();

  /** A clean-up's handler knows itself by the id of the stopped task. */
  private volatile String handlerId;

  private CompletionStage<?> read; // null until the first question

  Family(Tasks tasks, String parent, List<StepRequest> report) {
    this.tasks = tasks;
    this.parent = parent;
    this.handlerId = parent;
    this.report = report;
  }

  String parent() {
    return parent;
  }

  /** Returns whether an id names a child that comes before this child of the report. */
  CompletionStage<Boolean> isSibling(String id, StepRequest.Child child) {
    int colon = id.lastIndexOf(':');
    String origin = id.substring(0, Math.max(0, colon));
    if (colon < 0 || !parent.startsWith(origin)) {
      return CompletableFuture.completedStage(false);
    }
    List<String> starts =
        Stream.of(EntryKind.CHILD, EntryKind.RUN)
            .map(it -> EntryKind.START.entry(it.entry(id.substring(colon + 1))))
            .toList();
    boolean isInReport =
        report.stream()
            .takeWhile(it -> !it.entry().equals(child.entry()))
            .anyMatch(it -> it instanceof StepRequest.Child && starts.contains(it.entry()));
    return history()
        .thenApply(done ->
            (origin.equals(parent) || origin.equals(handlerId))
                && (isInReport || starts.stream().anyMatch(started::contains)));
  }

  private synchronized CompletionStage<?> history() {
    if (read == null) {
      read = readFrom(0);
    }
    return read;
  }

  private CompletionStage<Void> readFrom(int position) {
    return tasks
        .history(parent, position)
        .thenCompose(page -> {
          page.entries().forEach(this::add);
          return page.next().map(this::readFrom).orElse(CompletableFuture.completedStage(null));
        });
  }

  private void add(TaskHistory.Entry entry) {
    if (EntryKind.CANCEL.matches(entry.name())) {
      handlerId = entry.value().asUtf8();
    } else if (EntryKind.START.kindOfSubject(entry.name()).isChild()) {
      started.add(entry.name());
    }
  }
}
