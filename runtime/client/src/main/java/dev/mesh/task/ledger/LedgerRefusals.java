package dev.mesh.task.ledger;

import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Answer.Refused;
import dev.mesh.task.InvalidTaskException;
import dev.mesh.task.TasksException;
import dev.mesh.task.TasksException.Code;

/** Converts the refusals of a ledger to the exceptions that applications get. */
public final class LedgerRefusals {
  private LedgerRefusals() {}

  /** Returns the answer, or throws if it is a refusal. */
  public static Answer accepted(Answer answer) {
    if (answer instanceof Refused refused) {
      throw exception(refused);
    }
    return answer;
  }

  public static TasksException exception(Refused refused) {
    return switch (refused.reason()) {
      case INVALID, NO_PREDECESSOR -> new InvalidTaskException(refused.message());
      case NOT_FOUND -> new TasksException(Code.NOT_FOUND, refused.message());
      case CONFLICT -> new TasksException(Code.CONFLICT, refused.message());
      case GONE -> new TasksException(Code.GONE, refused.message());
      case NO_ROOM -> new TasksException.NoRoom(refused.message());
      case FULL, ENDING, KEY_FULL, OVERTAKEN ->
          new TasksException(Code.TOO_MUCH, refused.message());
    };
  }
}
