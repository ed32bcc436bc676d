package dev.mesh.protocols.tasks.state;

import dev.mesh.protocols.tasks.ended.Archive;
import dev.mesh.protocols.tasks.ended.Deletions;
import dev.mesh.protocols.tasks.ended.PageInfo;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.EndPlace;
import dev.mesh.protocols.tasks.messages.ListCall;
import dev.mesh.protocols.tasks.table.TaskRow;
import dev.mesh.protocols.tasks.values.Space;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Lists the tasks that have ended in a span of steady time, one lot for each answer.
 *
 * <p>Spans that follow each other leave no gap, for three reasons:
 *
 * <ul>
 *   <li>A span ends at a {@link #mark}, before which no task can end any more.
 *   <li>An ended task keeps its time when it moves. A task that has only a record on a page has the
 *       last time of that page.
 *   <li>A task moves only forward in the order of the list: from a page to the archive, or to a
 *       longer id. A failed task that moves gets a new end, which is in a later span.
 * </ul>
 *
 * <p>A stuck task has not ended. {@link Deletions} tells whether tasks of the span are gone.
 */
public final class EndLists {

  private final LedgerState state;
  private final ListCall.ListEnds call;
  private final List<Answer.EndedTask> tasks = new ArrayList<>();

  /** How many more tasks this answer may look at. */
  private int left;

  private EndLists(LedgerState state, ListCall.ListEnds call) {
    this.state = state;
    this.call = call;
    this.left = (int) (state.bounds.backgroundBytes() / LedgerBounds.TOUCH_BYTES);
  }

  /** Returns the end of a span. It lies before the open page, whose last time may still grow. */
  public static Answer.EndMark mark(LedgerState state, long call) {
    PageInfo open = state.ended.keptPages().get(state.ended.number());
    long steady = Math.min(state.stamp().steady(), open == null ? Long.MAX_VALUE : open.lastEnd());
    return new Answer.EndMark(call, steady, steady + state.stamp().offset());
  }

  public static Answer.Ends list(LedgerState state, ListCall.ListEnds call) {
    EndLists list = new EndLists(state, call);
    Optional<EndPlace> next = Optional.of(call.after());
    while (next.isPresent() && list.left > 0) {
      next =
          switch (next.get().stage()) {
            case PAGES -> Optional.of(list.addPages(next.get()));
            case ARCHIVE -> Optional.of(list.addArchived(next.get()));
            case FAILED -> list.addFailed(next.get());
          };
    }
    return new Answer.Ends(
        call.number(), list.tasks, next, next.isEmpty() ? list.deleted() : List.of());
  }

  private EndPlace addPages(EndPlace after) {
    long earliest = 0; // no task of the page ended before this time
    for (Map.Entry<Integer, PageInfo> page : state.ended.keptPages().entrySet()) {
      PageInfo info = page.getValue();
      if (page.getKey() > after.number()
          && earliest < call.to()
          && info.lastEnd() >= call.from()
          && info.summary().tallies().stream().anyMatch(it -> wants(it.kind()))) {
        for (TaskRecord task : state.ended.page(page.getKey()).tasks()) {
          Optional<Archive.Entry> whole = state.ended.archive().findBrief(task.id());
          add(task, whole.map(Archive.Entry::at).orElse(info.lastEnd()));
        }
        if (left <= 0) {
          return new EndPlace(EndPlace.Stage.PAGES, "", page.getKey(), "");
        }
      }
      earliest = info.lastEnd();
    }
    return EndPlace.startOf(EndPlace.Stage.ARCHIVE);
  }

  private EndPlace addArchived(EndPlace after) {
    Space space = state.attachments.space();
    for (String kind : space.kept().keySet()) {
      if (kind.compareTo(after.kind()) < 0 || !wants(kind)) {
        continue;
      }
      EndPlace last =
          kind.equals(after.kind())
              ? after
              : new EndPlace(EndPlace.Stage.ARCHIVE, kind, call.from(), "");
      for (Space.Item it : space.after(kind, last.number(), last.id(), call.to(), left)) {
        add(state.ended.archive().findBrief(it.id()).orElseThrow().record(), it.at());
        last = new EndPlace(EndPlace.Stage.ARCHIVE, kind, it.at(), it.id());
      }
      left -= kind.equals(after.kind()) ? 0 : 1; // the search itself
      if (left <= 0) {
        return last;
      }
    }
    return EndPlace.startOf(EndPlace.Stage.FAILED);
  }

  /** No index has all failed tasks by time, so each list looks at all of them. */
  private Optional<EndPlace> addFailed(EndPlace after) {
    List<TaskRow> failed = TaskLists.failedTasks(state, after.id(), left);
    boolean isLast = failed.size() < left;
    failed.forEach(it -> add(it.record(), it.since()));
    return isLast
        ? Optional.empty()
        : Optional.of(new EndPlace(after.stage(), "", 0, failed.get(failed.size() - 1).id()));
  }

  private void add(TaskRecord task, long at) {
    left--;
    String kind = task.content().readKind();
    if (at >= call.from() && at < call.to() && wants(kind) && !task.isStuck()) {
      long endedAt = task.end().orElseThrow().at();
      tasks.add(new Answer.EndedTask(task.id(), kind, task.order(), endedAt, task.hasFailed()));
    }
  }

  private boolean wants(String kind) {
    return call.kinds().isEmpty() || call.kinds().contains(kind);
  }

  private List<Answer.Deletion> deleted() {
    return state.ended.deletions().byKind().entrySet().stream()
        .filter(it -> it.getValue() >= call.from())
        .filter(it -> wants(it.getKey()) || it.getKey().equals(Deletions.ANY_KIND))
        .map(it -> new Answer.Deletion(it.getKey(), it.getValue() + state.stamp().offset()))
        .toList();
  }
}
