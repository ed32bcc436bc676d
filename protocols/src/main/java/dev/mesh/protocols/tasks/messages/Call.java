package dev.mesh.protocols.tasks.messages;

import dev.mesh.protocols.tasks.forms.Code;
import dev.mesh.protocols.tasks.ledger.Letter;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.spec.TaskContent;
import java.util.Optional;

/**
 * A call from an application to the ledger, the replicated log that keeps the tasks. Every call can
 * be repeated safely: after a change of leader, callers send unanswered calls again.
 *
 * <p>The calls for the life of a task or a group are here. The others are in {@link ContentCall},
 * {@link KeyCall}, {@link ListCall}, {@link OperatorCall} and {@link WorkerCall}. Each call is
 * either a {@link Read} or a {@link Change}.
 */
public sealed interface Call
    permits KeyCall,
        WorkerCall,
        ContentCall,
        ListCall,
        OperatorCall,
        Call.Submit,
        Call.SubmitAfter,
        Call.SubmitAfterCall,
        Call.Get,
        Call.Cancel,
        Call.CancelIfOpen,
        Call.Retry,
        Call.OnBehalf,
        Call.Glance,
        Call.Seal,
        Call.GetGroup,
        Call.CancelGroup,
        Call.Deliver {
  /** Returns the caller's number for this call; the {@link Answer} has the same number. */
  long number();

  /** A call that changes nothing, so that a lost answer leaves no doubt. */
  interface Read {}

  /** A call that may change the ledger. A late copy of it does no harm. */
  interface Change {}

  /**
   * A change whose late copy could undo a later call, or succeed after a refusal. It needs a {@link
   * Seal} if it was sent more than once.
   */
  interface SealedChange extends Change {}

  /** Returns how long the ledger may delay its answer. */
  default long waitMillis() {
    return 0;
  }

  default boolean waits() {
    return waitMillis() > 0;
  }

  default boolean needsSeal() {
    return this instanceof SealedChange;
  }

  /** Returns whether a task in the answer has its payload. */
  default boolean withPayload() {
    return false;
  }

  /** Returns the call to repeat when {@code millis} of its wait have passed without an answer. */
  default Call afterWaiting(long millis) {
    return this;
  }

  /**
   * Submits a task.
   *
   * @param untilEnd whether the ledger answers a second time, when the task has ended
   * @param again the id of a request that may take the id of an ended task. It needs level 5, and
   *     excludes {@code untilEnd}
   */
  @Code(1)
  record Submit(
      long number, String id, TaskContent content, boolean untilEnd, Optional<String> again)
      implements Call, Change {
    public Submit(long number, String id, TaskContent content, boolean untilEnd) {
      this(number, id, content, untilEnd, Optional.empty());
    }

    /** A late copy of a refused request could find the task ended. */
    @Override
    public boolean needsSeal() {
      return again.isPresent();
    }

    /** Returns the refusal of this task because its id is in use. */
    public Answer conflict() {
      String message = "another task already has the id '" + id + "'; choose another id";
      return new Answer.Refused(number, Answer.Reason.CONFLICT, message);
    }
  }

  /**
   * Submits a task with a key, unless it has overtaken the caller's previous task for that key. It
   * needs level 2.
   */
  @Code(33)
  record SubmitAfter(Submit submit, String previous) implements Call, Change {
    @Override
    public boolean needsSeal() {
      return submit.needsSeal();
    }

    @Override
    public long number() {
      return submit.number();
    }
  }

  /**
   * Works like {@link SubmitAfter}, but names the caller's previous call for the key. That call may
   * repeat a task that the ledger has, so the id does not show that earlier calls have arrived. It
   * needs level 3.
   */
  @Code(49)
  record SubmitAfterCall(SubmitAfter submit, long previousCall) implements Call, Change {
    @Override
    public boolean needsSeal() {
      return submit.needsSeal();
    }

    @Override
    public long number() {
      return submit.number();
    }
  }

  /**
   * Asks for the state of a task. The ledger answers when the task has ended, or after {@code
   * waitMillis}.
   *
   * @param withPayload whether the answer has the task's payload. No other answer has it
   */
  @Code(2)
  record Get(long number, String id, long waitMillis, boolean withPayload) implements Call, Read {
    /** A wait without a limit: about 300 years. */
    public static final long UNTIL_END = Long.MAX_VALUE / 1_000_000;

    /** Asks for a task with its payload. */
    public Get(long number, String id, long waitMillis) {
      this(number, id, waitMillis, true);
    }

    @Override
    public Call afterWaiting(long millis) {
      return waitMillis == UNTIL_END
          ? this
          : new Get(number, id, Math.max(0, waitMillis - millis), withPayload);
    }
  }

  /** Cancels an open task, or lets a failed workflow clean up. */
  @Code(3)
  record Cancel(long number, String id) implements Call, SealedChange {}

  /** Cancels a task unless it has ended. Needs level 3. */
  @Code(48)
  record CancelIfOpen(long number, String id) implements Call, SealedChange {}

  /** Runs a failed task again. */
  @Code(4)
  record Retry(long number, String id) implements Call, SealedChange {}

  /**
   * Works like its {@link #plain} call, and leaves the name of the caller on the tasks that it
   * changes. It needs level 3.
   *
   * @param subject the id of the task, or the name of the group
   */
  @Code(65)
  record OnBehalf(long number, String caller, Action action, String subject)
      implements Call, SealedChange {
    /** The calls that can name their caller. The order is part of the binary form. */
    public enum Action {
      CANCEL,
      CANCEL_IF_OPEN,
      RETRY,
      CANCEL_GROUP;

      /** Returns the call that names no caller. */
      public Call plain(long number, String subject) {
        return switch (this) {
          case CANCEL -> new Cancel(number, subject);
          case CANCEL_IF_OPEN -> new CancelIfOpen(number, subject);
          case RETRY -> new Retry(number, subject);
          case CANCEL_GROUP -> new CancelGroup(number, subject);
        };
      }
    }

    public Call plain() {
      return action.plain(number, subject);
    }
  }

  /**
   * Asks for a task without its history, if it is open. That is cheap for any task. It needs level
   * 3.
   *
   * @param token 0, or works like that of {@link WorkerCall.Progress}
   */
  @Code(64)
  record Glance(long number, String id, long token, Optional<String> progress)
      implements Call, Read {}

  /** Makes this leader and all later ones drop the copies of the caller's call with this number. */
  @Code(20)
  record Seal(long number) implements Call, Change {}

  /**
   * Asks how many tasks of a task group are open, and how the others have ended. The ledger answers
   * when all of them have ended, or after {@code waitMillis}.
   */
  @Code(8)
  record GetGroup(long number, String group, long waitMillis) implements Call, Read {
    @Override
    public Call afterWaiting(long millis) {
      return new GetGroup(number, group, Math.max(0, waitMillis - millis));
    }
  }

  /** Cancels the open tasks of a task group. The ledger answers when all of them have ended. */
  @Code(9)
  record CancelGroup(long number, String group) implements Call, SealedChange {}

  /** Brings letters from another ledger. */
  @Code(18)
  record Deliver(long number, Letter.Batch letters) implements Call, Change {}

  /** The phases of a task. The phases after {@link #RUNNING} mean that the task has ended. */
  enum Phase {
    QUEUED,
    AWARDED,
    RUNNING,
    COMPLETED,
    FAILED,
    CANCELLED,
    EXPIRED;

    /** Returns whether a task in this phase has ended. */
    public boolean isEnd() {
      return compareTo(RUNNING) > 0;
    }

    public static Phase of(Status end) {
      return valueOf(end.name());
    }
  }
}
