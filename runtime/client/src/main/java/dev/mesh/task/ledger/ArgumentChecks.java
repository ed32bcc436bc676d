package dev.mesh.task.ledger;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.protocols.tasks.data.Repair;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.task.InvalidTaskException;
import dev.mesh.task.Task;
import dev.mesh.task.TasksException;
import dev.mesh.task.data.TaskRepair;
import java.util.Optional;

/** Checks the arguments of signals and repairs before they reach a ledger. */
public final class ArgumentChecks {
  private static final int MAX_TEXT = 500;

  private ArgumentChecks() {}

  public static Optional<TasksException> obstacleToStart(Task task) {
    if (task.metadata().startAgain().isPresent()) {
      return Optional.of(
          new InvalidTaskException(
              "a signal starts task '%s' again by itself; leave out 'again'".formatted(task.id())));
    }
    boolean isPlain =
        task.relations().after().isEmpty()
            && task.relations().notifyUrl().isEmpty()
            && task.peer().agreement().isEmpty()
            && task.metadata().turns().mode().isEmpty();
    return isPlain
        ? Optional.empty()
        : Optional.of(
            new InvalidTaskException(
                "a signal cannot start task '%s', which has after, notify, agree, debounce or singleton; leave that out, or submit the task first"
                    .formatted(task.id())));
  }

  /** Returns the refusal of a schedule whose task has {@link Task#again()}. */
  public static InvalidTaskException againInSchedule(String name) {
    return new InvalidTaskException(
        "each task of schedule '%s' gets a new id; leave out 'again'".formatted(name));
  }

  /** Returns the ledger's form of a repair, or throws if the repair is invalid. */
  public static Repair checked(TaskRepair repair, int level) {
    checkText("entry", repair.entry());
    checkText("reason", repair.reason());
    Repair.Action action = repair.ledgerAction();
    if (action == Repair.Action.REDELIVER && !Behaviour.MAILBOX.isAt(level)) {
      throw new InvalidTaskException(
          "redeliver needs feature level %d, and the mesh is at level %d; finish the upgrade first"
              .formatted(Behaviour.MAILBOX.level(), level));
    } else if (action.isWayOut()) {
      checkWayOut(repair, level);
    }
    if (action == Repair.Action.DELETE && !repair.entry().isEmpty()) {
      throw new InvalidTaskException(
          "a deletion removes the whole task, and not the entry '%s'; leave the entry out"
              .formatted(repair.entry()));
    } else if (!repair.copy().isEmpty() && action != Repair.Action.COPY) {
      throw new InvalidTaskException(
          "this repair makes no copy '%.220s'; ask for a copy, or leave its id out"
              .formatted(repair.copy()));
    } else if (!repair.copy().isEmpty()) {
      Task.checkId(repair.copy());
    }
    // Below that level, no refusal can be forced.
    return repair
        .force(repair.isForced() && Behaviour.CAREFUL_REPAIRS.isAt(level))
        .toLedger("an operator" + (repair.reason().isEmpty() ? "" : ": " + repair.reason()));
  }

  private static void checkWayOut(TaskRepair repair, int level) {
    Repair.Action action = repair.ledgerAction();
    if (!Behaviour.ENDINGS.isAt(level)) {
      throw new InvalidTaskException(
          "terminate and supply need feature level %d, and the mesh is at level %d; finish the upgrade first"
              .formatted(Behaviour.ENDINGS.level(), level));
    } else if (action == Repair.Action.TERMINATE && !repair.entry().isEmpty()) {
      throw new InvalidTaskException(
          "terminate ends the whole task, and not the entry '%s'; leave the entry out"
              .formatted(repair.entry()));
    } else if (action.isSupply() && repair.entry().isEmpty()) {
      throw new InvalidTaskException(
          "the entry is empty; name the step or the child whose outcome you supply");
    } else if (action == Repair.Action.SUPPLY_FAILURE) {
      checkText("failure", repair.value().asUtf8());
      if (repair.value().isEmpty()) {
        throw new InvalidTaskException("the supplied failure is empty; give it a message");
      }
    } else if (repair.value().length() > History.MAX_VALUE_BYTES
        || LargeValue.referredBy(repair.value()).isPresent()) {
      throw new InvalidTaskException(
          "the supplied result of '%s' is a large value; supply at most %d bytes"
              .formatted(repair.entry(), History.MAX_VALUE_BYTES));
    }
  }

  private static void checkText(String what, String text) {
    if (text.length() > MAX_TEXT || !Bytes.utf8(text).asUtf8().equals(text)) {
      throw new InvalidTaskException(
          "the %s of the repair has %d characters; give it at most %d, and no half of a surrogate pair"
              .formatted(what, text.length(), MAX_TEXT));
    }
  }
}
