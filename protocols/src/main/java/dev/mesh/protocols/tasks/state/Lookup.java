package dev.mesh.protocols.tasks.state;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.placement.WaitCode;
import dev.mesh.protocols.tasks.ended.Page;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.Unread;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Answer.Reason;
import dev.mesh.protocols.tasks.messages.Answer.TaskView;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.ContentCall;
import dev.mesh.protocols.tasks.table.TaskRow;
import dev.mesh.protocols.tasks.workflows.Cleanups;
import dev.mesh.protocols.tasks.workflows.Outcomes;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * An answer that may need pages of ended tasks.
 *
 * @param answer makes the answer; any one thread may call it
 * @param readsDisk whether the call belongs on a thread that may block
 */
public record Lookup(Supplier<Answer> answer, boolean readsDisk) {
  private static final int MAX_AWAITED_BY = 100;

  public static Lookup of(Answer answer) {
    return new Lookup(() -> answer, false);
  }

  /** Answers a call with the present state of a task. */
  public static Lookup find(
      LedgerState state, Call call, String id, Function<TaskRow, TaskView> viewOfOpen) {
    Optional<TaskRow> row = state.find(id);
    if (row.isPresent()) {
      TaskRecord own = row.get().record();
      TaskRecord task =
          own.isFailedOrStuck() && call instanceof Call.Get ? Audience.warned(state, own) : own;
      task = withError(state, task);
      if (call instanceof ContentCall.GetReply
          && state.has(Behaviour.HEARD_SIGNALS)
          && RetryRefusals.isFinal(state, row.get())) {
        task = task.stepped(new HistoryEntry(EntryKind.RETRY_REFUSAL, 0, Bytes.EMPTY));
      }
      TaskView view = task.isOpen() ? viewOfOpen.apply(row.get()) : TaskView.of(task);
      view = call instanceof Call.Get ? withUnread(state, view) : view;
      if (call.withPayload()) {
        List<String> awaitedBy = state.watchers.first(row.get(), MAX_AWAITED_BY);
        return of(new Answer.Found(call.number(), view, true, awaitedBy));
      }
      return of(
          task.isOpen()
              ? found(call, isBrief(state, call) ? view.brief() : view)
              : ended(call, task));
    }
    String stopped =
        call instanceof Call.Get || call instanceof Call.Glance
            ? CleanupView.taskBehind(state, id)
            : id;
    if (!stopped.equals(id)) {
      TaskRow task = state.find(stopped).orElseThrow();
      TaskView view = task.record().isOpen() ? viewOfOpen.apply(task) : TaskView.of(task.record());
      return of(found(call, view.with(CleanupView.of(task.record()).orElseThrow())));
    }
    if (state.ended().deletedIds().find(id).isPresent()) {
      String message =
          "task '%s' has ended, and was deleted before its time for lack of space".formatted(id);
      return of(new Answer.Refused(call.number(), Reason.GONE, message));
    } else if (!state.ended().isKnown(id)) {
      return state.isKnown(id) ? of(gone(call, id)) : unknown(state, call, id);
    }
    Page page = state.ended().pageWith(id);
    Optional<Bytes> payload = archivedPayload(state, call, id);
    return new Lookup(
        () ->
            page.find(id)
                .map(task -> payload.map(it -> task.withData(it, task.history())).orElse(task))
                .map(task -> ended(call, task))
                .orElseGet(() -> gone(call, id)),
        !page.isInHeap());
  }

  /** Returns a payload that a page may lack. A wait is for the result, and goes without it. */
  private static Optional<Bytes> archivedPayload(LedgerState state, Call call, String id) {
    return call.withPayload() && !call.waits() && state.has(Behaviour.LISTS_OF_ENDS)
        ? state.ended().archive().find(id).map(it -> it.record().content().payload())
        : Optional.empty();
  }

  /** Adds its exception to a failed task, because previews have no notes. */
  public static TaskRecord withError(LedgerState state, TaskRecord task) {
    return task.end()
        .filter(any -> state.has(Behaviour.MAILBOX))
        .flatMap(end ->
            Outcomes.causeOf(task, end).map(it -> new HistoryEntry(EntryKind.ERROR, end.at(), it)))
        .map(task::stepped)
        .orElse(task);
  }

  /** Adds the list of its unread signals to an open task. An ended task has stored that list. */
  public static TaskView withUnread(LedgerState state, TaskView view) {
    TaskRecord task = view.record();
    if (!task.isOpen() || !state.has(Behaviour.MAILBOX)) {
      return view;
    }
    // The entry goes into a copy, so that the next change can still extend the stored list.
    return Unread.of(task.history())
        .toEntry(state.stamp().wall())
        .map(it ->
            view.with(
                task.withData(task.content().payload(), task.history().map(same -> same).plus(it))))
        .orElse(view);
  }

  /** Returns whether a call needs no history of an open task, which may be long. */
  private static boolean isBrief(LedgerState state, Call call) {
    return call instanceof Call.Glance
        || (call instanceof ContentCall.Signal signal && signal.isBrief())
        || (call instanceof ContentCall.GetReply && state.has(Behaviour.BRIEF_ANSWERS));
  }

  /** Lets callers wait for the clean-up of any stopped task, see {@link Cleanups#absentCleanup}. */
  private static Lookup unknown(LedgerState state, Call call, String id) {
    Answer none =
        new Answer.Refused(call.number(), Reason.NOT_FOUND, "there is no task '" + id + "'");
    Optional<String> stopped =
        Cleanups.stoppedBefore(id)
            .filter(it -> call instanceof Call.Get && state.has(Behaviour.CLEANUP_WAITS))
            .filter(it -> state.findBrief(it).isEmpty());
    boolean isOpen = stopped.filter(state.holds::isStopping).isPresent();
    boolean showsAbsent = isOpen || call.waits();
    if (stopped.isEmpty() || !(showsAbsent || state.has(Behaviour.ENDINGS))) {
      return of(none);
    }
    Optional<String> why =
        Optional.of("it waits for the run of task '%s' to stop".formatted(stopped.get()))
            .filter(any -> isOpen);
    Page page = state.ended().pageWith(stopped.get());
    return new Lookup(
        () ->
            page.find(stopped.get())
                .flatMap(it ->
                    CleanupView.of(it)
                        .or(() -> Cleanups.absentCleanup(it, isOpen).filter(any -> showsAbsent)))
                .map(it -> found(call, new TaskView(it, 0, Optional.empty(), why, WaitCode.OTHER)))
                .orElse(none),
        !page.isInHeap());
  }

  /** Returns the answer with a task that the ledger had before the call. */
  public static Answer found(Call call, TaskView task) {
    return new Answer.Found(call.number(), call.withPayload() ? task : task.withoutPayload(), true);
  }

  private static Answer ended(Call call, TaskRecord task) {
    if (call instanceof Call.Submit submit
        && submit.again().isEmpty()
        && !task.content().mayBeRepeatedBy(submit.content())) {
      return submit.conflict();
    }
    return found(call, TaskView.of(task));
  }

  private static Answer gone(Call call, String id) {
    String message = "task '" + id + "' has ended and is no longer kept (mesh.tasks.retention)";
    return new Answer.Refused(call.number(), Reason.GONE, message);
  }
}
