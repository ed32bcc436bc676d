package dev.mesh.task.ledger;

import dev.mesh.protocols.tasks.history.EntryNames;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.ContentCall;
import dev.mesh.task.Task;
import dev.mesh.task.TaskView;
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
    return Optional.empty();
  }

  /** Gives the headers of a task to a signal that may start it, unless that signal has its own. */
  public static OutgoingSignal starting(Task task, OutgoingSignal signal, int level) {
    return signal;
  }

  /** Returns the call for a signal whose value is small, or a reference. */
  public static ContentCall.Signal call(
      long number, OutgoingSignal signal, boolean isBrief, int level) {
    return new ContentCall.Signal(
        number, signal.taskId(), signal.name(), signal.id(), signal.value(), isBrief);
  }

  public static Tasks.Signalled read(Answer answer) {
    Answer.Found found = (Answer.Found) answer;
    return new Tasks.Signalled(TaskViews.found(found), found.existing(), false);
  }

  /** Reads an answer, and throws if the signal came too late. */
  public static Tasks.Signalled readTimely(Answer answer, OutgoingSignal signal) {
    Tasks.Signalled sent = read(answer);
    TaskView task = sent.view();
    String entry =
        signal
            .id()
            .map(it -> EntryNames.sent(signal.name(), it))
            .orElse(HistoryEntry.signalName(signal.name()));
    if (task.status().terminal() && !((Answer.Found) answer).task().record().history().has(entry)) {
      throw new TasksException(
          TasksException.Code.CONFLICT,
          "task '%s' ended as %s before the signal '%s' came"
              .formatted(task.id(), task.status().text(), signal.name()));
    }
    return sent;
  }
}
