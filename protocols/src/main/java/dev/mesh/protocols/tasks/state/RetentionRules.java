package dev.mesh.protocols.tasks.state;

import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.ended.Archive;
import dev.mesh.protocols.tasks.ended.DeletedIds;
import dev.mesh.protocols.tasks.ended.Deletions;
import dev.mesh.protocols.tasks.ended.PageInfo;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.Counts.Counter;
import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.table.TaskRow;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The rules for the changes that delete ended tasks. The leader decides which tasks go. Each
 * deletion is noted in {@link Deletions}, and a task that goes before its named retention leaves
 * its id in {@link DeletedIds}.
 */
record RetentionRules(LedgerState state) {

  /** A task that goes early leaves so many ids of its {@code SignalIds}, and of its history. */
  private static final int KEPT_REQUESTS = 100;

  Verdict set(Change.SetRetention change) {
    return state.kept.retentions().set(change.retention()) ? Verdict.DONE : Verdict.TOO_MANY;
  }

  Verdict dropArchived(Change.DropArchived change) {
    List<Long> requests = requestsOf(change.id());
    Optional<Archive.Entry> task = state.kept.drop(change.id(), change.order());
    task.ifPresent(it -> noteDeleted(it.record().content().readKind(), it.at()));
    task.filter(it -> !it.isOnPage())
        .ifPresent(it -> keepIdIfEarly(it.record(), it.at(), requests));
    return Verdict.doneIf(task.isPresent());
  }

  Verdict dropFailed(Change.DropFailed change) {
    TaskRow task =
        state
            .tasks
            .find(change.id())
            .filter(it -> it.record().isFailedOrStuck() && it.record().order() == change.order())
            .orElse(null);
    if (task == null) {
      return Verdict.STALE;
    }
    List<Long> requests = requestsOf(task.id());
    state.tasks.removeFailed(task, /* keepsStreams= */ false);
    state.failures.dropped(task);
    noteDeleted(task.kind(), task.since());
    keepIdIfEarly(task.record(), task.since(), requests);
    return Verdict.DONE;
  }

  private List<Long> requestsOf(String id) {
    return state.attachments.signalIds().latest(id, KEPT_REQUESTS);
  }

  private void keepIdIfEarly(TaskRecord task, long endedAt, List<Long> requests) {
    String kind = task.content().readKind();
    long now = state.entry.steady();
    long retention = state.kept.retentions().namedMillisOf(kind);
    if (state.entry.has(Behaviour.NAMED_RETENTIONS) && retention > 0 && endedAt > now - retention) {
      boolean hasCompleted = task.end().orElseThrow().status() == Status.COMPLETED;
      DeletedIds.Deleted end = new DeletedIds.Deleted(kind, endedAt, hasCompleted);
      DeletedIds ids = state.ended.deletedIds();
      ids.add(task.id(), end, now);
      Stream.concat(requests.stream(), state.signals.latestUsedIds(task, KEPT_REQUESTS).stream())
          .forEach(it -> ids.add(DeletedIds.ofRequest(task.id(), it), end, now));
    }
  }

  void forgetIds(Change.ForgetIds change) {
    state
        .ended
        .deletedIds()
        .forget(
            change.kind(),
            (int) (state.bounds.backgroundBytes() / LedgerBounds.TOUCH_BYTES),
            change.upTo(),
            state.kept.retentions().namedMillisOf(change.kind()),
            state.entry.steady());
  }

  /** Deletes a task for an operator, and frees its id. */
  void delete(String id) {
    state.findBrief(id).ifPresent(it -> noteDeleted(it.kind(), it.since()));
    state.ended.find(id).ifPresent(it -> noteDeleted(it.content().readKind(), endOf(id)));
    state.kept.delete(id, /* keepsStreams= */ false);
  }

  private long endOf(String id) {
    return state
        .ended
        .archive()
        .findBrief(id)
        .map(Archive.Entry::at)
        .orElseGet(() -> state.ended.lastEndBeside(id).orElseThrow());
  }

  void forget(Change.Forget change) {
    for (PageInfo page : dropPages(change.firstKept(), change.firstKnown())) {
      page.summary().tallies().forEach(it -> noteDeleted(it.kind(), page.lastEnd()));
    }
  }

  Verdict clearPage(Change.ClearPage change) {
    int page = change.page();
    if (page != state.ended.bounds().firstKept() || page == state.ended.number()) {
      return Verdict.STALE;
    }
    List<String> lost =
        state.kept.moveToArchive(
            page, kind -> !change.loser().equals(Optional.of(state.teams.ownerOf(kind))));
    for (PageInfo it : dropPages(page + 1, state.ended.bounds().firstKnown())) {
      lost.forEach(kind -> noteDeleted(kind, it.lastEnd()));
    }
    return Verdict.DONE;
  }

  private List<PageInfo> dropPages(int firstKept, int firstKnown) {
    List<PageInfo> dropped = state.ended.forget(firstKept, firstKnown);
    dropped.stream()
        .flatMap(it -> it.summary().tallies().stream())
        .forEach(it -> state.kinds.add(it.kind(), Counter.of(it.end()), -it.tasks()));
    return dropped;
  }

  private void noteDeleted(String kind, long endedAt) {
    if (state.entry.has(Behaviour.LISTS_OF_ENDS)) {
      state.ended.deletions().add(kind, endedAt);
    }
  }

  /** Takes over what another ledger knows of its deleted tasks, for a restore. */
  void copy(LedgerState source, Runnable afterEach) {
    long offset = source.stamp().offset();
    source.ended.deletions().byKind().forEach((kind, at) -> noteDeleted(kind, at + offset));
    state
        .ended
        .deletedIds()
        .copy(source.ended.deletedIds(), state.entry.ledger(), offset, afterEach);
  }
}
