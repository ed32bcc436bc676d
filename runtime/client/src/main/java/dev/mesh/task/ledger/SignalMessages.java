package dev.mesh.task.ledger;

import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.data.Headers;
import dev.mesh.protocols.tasks.history.EntryNames;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.ContentCall;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.task.InvalidTaskException;
import dev.mesh.task.Task;
import dev.mesh.task.Tasks;
import dev.mesh.task.TasksException;
import dev.mesh.task.data.OutgoingSignal;
import java.util.Optional;

/** Converts signals to the calls of a ledger, and reads the answers. */
public final class SignalMessages {
  private SignalMessages() {}

  /** Returns a signal that is ready for {@link #call}, or throws if its names are invalid. */
  public static OutgoingSignal checked(OutgoingSignal signal) {
    signal.id().ifPresent(Task::checkSignalId);
    Task.checkId(signal.taskId());
    Task.checkStep(signal.name());
    return signal.safeToRepeat();
  }

  /** Returns why a mesh at this feature level cannot take the headers of a signal. */
  public static Optional<TasksException> refusal(OutgoingSignal signal, int level) {
    if (signal.headers().isEmpty()) {
      return Optional.empty();
    } else if (!Behaviour.MAILBOX.isAt(level)) {
      return Optional.of(
          new InvalidTaskException(
              "the headers of a signal need feature level %d, and the mesh is at level %d; finish the upgrade first, or leave them out"
                  .formatted(Behaviour.MAILBOX.level(), level)));
    }
    return new Headers(signal.headers())
        .refusal()
        .map(why ->
            new InvalidTaskException(
                "the signal '%s' is refused: %s".formatted(signal.name(), why)));
  }

  /**
   * Returns the call for a signal whose value is small, or a reference.
   *
   * @param start the task that the signal may start
   */
  public static Call call(
      long number, OutgoingSignal signal, Optional<TaskContent> start, boolean isBrief, int level) {
    ContentCall.Signal plain =
        new ContentCall.Signal(
            number,
            signal.taskId(),
            signal.name(),
            signal.id(),
            signal.value(),
            isBrief && Behaviour.BRIEF_ANSWERS.isAt(level));
    if (Behaviour.MAILBOX.isAt(level)) {
      return new ContentCall.Post(
          plain, signal.delivery().orElse(""), new Headers(signal.headers()), start);
    }
    return start.isPresent() ? new ContentCall.SignalOrStart(plain, start.get()) : plain;
  }

  public static Tasks.Signalled read(Answer answer) {
    Answer.Found found = answer instanceof Answer.Posted it ? it.found() : (Answer.Found) answer;
    boolean isRepeat = answer instanceof Answer.Posted it && it.fate() == Answer.Posted.Fate.REPEAT;
    return new Tasks.Signalled(TaskViews.found(found), found.existing(), isRepeat);
  }

  /** Reads an answer, and throws if the signal came too late. */
  public static Tasks.Signalled readTimely(Answer answer, OutgoingSignal signal) {
    Tasks.Signalled sent = read(answer);
    if (isTooLate(answer, signal)) {
      throw new TasksException(
          TasksException.Code.CONFLICT,
          "task '%s' ended as %s before the signal '%s' came"
              .formatted(sent.view().id(), sent.view().status().text(), signal.name()));
    }
    return sent;
  }

  private static boolean isTooLate(Answer answer, OutgoingSignal signal) {
    if (answer instanceof Answer.Posted it) {
      return it.fate() == Answer.Posted.Fate.TOO_LATE;
    }
    Answer.TaskView task = ((Answer.Found) answer).task();
    String entry =
        signal
            .id()
            .map(it -> EntryNames.sent(signal.name(), it))
            .orElse(HistoryEntry.signalName(signal.name()));
    return task.phase().isEnd() && !task.record().history().has(entry);
  }
}
