package dev.mesh.task.ledger;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.placement.WaitCode;
import dev.mesh.protocols.tasks.data.Compat;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.EntryNames;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.history.Notes;
import dev.mesh.protocols.tasks.history.Unread;
import dev.mesh.protocols.tasks.ledger.KeyView;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Award;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.ledger.Tries.Note;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call.Phase;
import dev.mesh.protocols.tasks.messages.ContentCall;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.spec.TaskSpec;
import dev.mesh.task.KeyStatus;
import dev.mesh.task.TaskDetails;
import dev.mesh.task.TaskResult;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TaskView;
import dev.mesh.task.TaskView.Attempt;
import dev.mesh.task.TaskView.Output;
import dev.mesh.task.TasksException;
import dev.mesh.task.data.TaskFailure;
import dev.mesh.wire.Wire;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Converts the records of the ledger to the views that applications get. */
public final class TaskViews {
  private TaskViews() {}

  public static TaskStatus status(Phase phase) {
    return TaskStatus.valueOf(phase.name());
  }

  public static Phase phase(TaskStatus status) {
    return Phase.valueOf(status.name());
  }

  public static TaskView of(Answer.TaskView view, boolean withHistory) {
    TaskRecord task = view.record();
    Optional<End> end = task.end();
    Unread unread = Unread.shownIn(task.history());
    Optional<String> error =
        end.filter(it -> it.status() == Status.FAILED)
            .map(it -> it.output().asUtf8())
            .or(() -> whySuperseded(task))
            .or(() -> lastError(task));
    return new TaskView(
        task.id(),
        task.content().readKind(),
        status(view.phase()),
        new Attempt(
            task.award().map(it -> it.worker().peer()),
            task.award().map(Award::attempt).orElse(0),
            task.award().map(Award::token).orElse(0L),
            view.progress(),
            task.award().map(Award::wakeUps).orElse(0)),
        new Output(
            end.filter(it -> it.status() == Status.COMPLETED).map(End::output),
            error,
            UnreadViews.of(unread).attachTo(withMarks(task, stepsOf(task, unread)))),
        view.why().map(it -> it + UnreadViews.besideWait(unread, awaitedSignals(task))),
        withHistory ? TaskEvents.of(view) : List.of(),
        false,
        Optional.of(view.waitCode()).filter(it -> it != WaitCode.OTHER).map(Wire::text));
  }

  public static TaskDetails details(
      Answer.TaskView task, TaskView view, Optional<Bytes> payload, List<String> awaitedBy) {
    TaskRecord record = task.record();
    TaskSpec spec = record.content().readSpec();
    TaskDetails.Times times =
        new TaskDetails.Times(
            Instant.ofEpochMilli(record.submittedAt()),
            time(spec.notBefore()),
            time(spec.deadline()),
            time(startedAt(task)),
            record.end().map(it -> Instant.ofEpochMilli(it.at())));
    boolean isPermanent = record.end().filter(End::isPermanent).isPresent();
    return new TaskDetails(
        view,
        times,
        spec.group(),
        spec.after().tasks(),
        payload,
        isPermanent,
        awaitedBy,
        TaskContents.metadataOf(record.content()),
        awaitedSignals(record));
  }

  private static List<String> awaitedSignals(TaskRecord task) {
    return task.history().unfinishedWait().filter(any -> task.end().isEmpty()).stream()
        .flatMap(wait -> wait.entries().stream())
        .filter(entry -> EntryKind.SIGNAL.matches(entry))
        .map(EntryNames::signalOf)
        .toList();
  }

  /** Converts a time of the ledger, which writes "never" as 0 or as the highest number. */
  private static Optional<Instant> time(long millis) {
    return millis == 0 || millis == Long.MAX_VALUE
        ? Optional.empty()
        : Optional.of(Instant.ofEpochMilli(millis));
  }

  static long startedAt(Answer.TaskView view) {
    return view.record().end().map(End::startedAt).orElse(view.startedAt());
  }

  /** Returns the payload that the user has submitted; empty if the ledger has dropped it. */
  public static Optional<Bytes> payload(Answer.TaskView task) {
    TaskContent content = task.record().content();
    return Optional.of(content.payload())
        .filter(any -> content.hasPayload())
        .map(it -> content.readKind().equals(VerifiedTask.KIND) ? VerifiedTask.unwrap(it) : it);
  }

  /** Returns the task in an answer, or throws if the answer is a refusal. */
  public static TaskView found(Answer answer) {
    return of(((Answer.Found) LedgerRefusals.accepted(answer)).task(), true);
  }

  /** Returns the result of an ended task, or throws if it has none. */
  public static TaskResult result(TaskView task) {
    if (task.result().isEmpty()) {
      throw TasksException.notCompleted(
          task,
          "task '%s' %s%s%s"
              .formatted(
                  task.id(),
                  task.status() == TaskStatus.CANCELLED ? "was " : "",
                  task.status().text(),
                  task.error().map(error -> ": " + error).orElse("")));
    }
    return new TaskResult(task.id(), task.result().get(), task.peer(), task.attempt());
  }

  /** Reads the answer to {@link ContentCall.GetReply}; empty if the wait is over. */
  public static Optional<Bytes> replyIn(
      Answer answer, String id, String name, String requestId, Compat compat) {
    if (answer instanceof Answer.Value reply) {
      return Optional.of(reply.bytes());
    } else if (answer instanceof Answer.Rejected it) {
      String what =
          it.isSetAside()
              ? "task '%s' has set the signal '%s' aside: ".formatted(id, name)
              : "task '%s' has rejected the request '%s': ".formatted(id, name);
      throw new TasksException.Rejected(what + it.reason(), it.reason(), it.isSetAside());
    }
    Answer.TaskView task = ((Answer.Found) answer).task();
    if (task.record().isFailedOrStuck()
        && !task.record().history().has(EntryKind.RETRY_REFUSAL)
        && compat != Compat.RELEASE_04) {
      throw new TasksException.NoReplyYet(
          "task '%s' has failed before its reply, and may still reply after a retry; then repeat the request with the same id '%s'"
              .formatted(task.record().id(), requestId));
    } else if (task.phase().isEnd()) {
      throw new TasksException.NoReply(task.record().id(), status(task.phase()));
    }
    return Optional.empty();
  }

  private static Optional<String> whySuperseded(TaskRecord task) {
    return task.history()
        .find(EntryKind.SUPERSEDED)
        .map(it -> "task '%s' runs in its place".formatted(it.result().asUtf8()));
  }

  /** Returns the key in an answer. */
  public static KeyStatus key(Answer answer) {
    KeyView key = ((Answer.FoundKey) answer).key();
    return new KeyStatus(
        key.key(),
        Optional.of(key.state()).filter(it -> !it.isEmpty()),
        key.head(),
        key.isBlocked(),
        key.waiting(),
        key.next(),
        time(key.expiresAt()));
  }

  private static Optional<String> lastError(TaskRecord task) {
    return task.tries().failures() == 0
        ? Optional.empty()
        : task.tries().lastAttempt().map(Note::text);
  }

  /**
   * Leaves out the ids of signals, which the record keeps for repeated calls, and a stack that
   * explains nothing any more.
   */
  private static List<TaskView.Step> stepsOf(TaskRecord task, Unread unread) {
    boolean isCompleted = task.end().filter(it -> it.status() == Status.COMPLETED).isPresent();
    if (task.history().entries().isEmpty()) {
      return List.of();
    }
    List<HistoryEntry> previews = task.history().previews(LedgerBounds.DEFAULT);
    Optional<String> warning = UnreadViews.warning(unread);
    if (warning.isPresent() && isCompleted && unread.isExact()) {
      long at = task.end().orElseThrow().at();
      previews = Notes.withWarning(History.of(previews), warning.get(), at).entries();
    }
    List<TaskView.Step> steps = new ArrayList<>(previews.size());
    for (HistoryEntry entry : previews) {
      boolean isShown =
          switch (entry.kind()) {
            case SENT, SUCCESSORS, UNREAD, ERROR -> false;
            case STACK -> !isCompleted && !entry.result().isEmpty();
            default -> true;
          };
      if (isShown) {
        steps.add(step(entry));
      }
    }
    return List.copyOf(steps);
  }

  /**
   * Adds the steps by which a view knows how its task has failed, and that it is stopping or stuck.
   */
  private static List<TaskView.Step> withMarks(TaskRecord task, List<TaskView.Step> steps) {
    List<TaskView.Step> marks = new ArrayList<>();
    task.history()
        .find(EntryKind.ERROR)
        .flatMap(it -> TaskFailure.inException(it.result().asUtf8()))
        .ifPresent(it -> marks.add(mark("failure:", it.toJson().toString())));
    if (task.isStopping() || task.isStuck()) {
      marks.add(mark(task.isStuck() ? "stuck:" : "stopping:", ""));
    }
    return marks.isEmpty() ? steps : Stream.concat(steps.stream(), marks.stream()).toList();
  }

  private static TaskView.Step mark(String name, String text) {
    return new TaskView.Step(name, Instant.EPOCH, Optional.empty(), Bytes.utf8(text));
  }

  public static TaskView.Step step(HistoryEntry step) {
    Optional<PeerId> peer = Optional.of(step.peer()).filter(id -> !id.isEmpty()).map(PeerId::new);
    return new TaskView.Step(step.name(), Instant.ofEpochMilli(step.at()), peer, step.result());
  }
}
