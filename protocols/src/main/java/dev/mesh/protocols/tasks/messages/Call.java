package dev.mesh.protocols.tasks.messages;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.placement.CapabilityMatch;
import dev.mesh.protocols.placement.Requirement;
import dev.mesh.protocols.tasks.data.Compat;
import dev.mesh.protocols.tasks.data.KindRetention;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.protocols.tasks.data.Repair;
import dev.mesh.protocols.tasks.forms.Code;
import dev.mesh.protocols.tasks.ledger.KeyPlace;
import dev.mesh.protocols.tasks.ledger.Letter;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.messages.Answer.TaskView;
import dev.mesh.protocols.tasks.messages.WorkerReport.Result;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.spec.WorkerId;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * A call from an application to the ledger, the replicated log that keeps the tasks. Every call can
 * be repeated safely: after a change of leader, callers send unanswered calls again.
 */
public sealed interface Call {
  /** Returns the caller's number for this call; the {@link Answer} has the same number. */
  long number();

  /** A call that changes nothing, so that a lost answer leaves no doubt. */
  sealed interface Read extends Call {}

  /** A call that may change the ledger. A late copy of it does no harm. */
  sealed interface Change extends Call {}

  /**
   * A change whose late copy could undo a later call, or succeed after a refusal. It needs a {@link
   * Seal} if it was sent more than once.
   */
  sealed interface SealedChange extends Change {}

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
    if (this instanceof Get it && it.waitMillis() != Get.UNTIL_END) {
      return new Get(it.number(), it.id(), Math.max(0, it.waitMillis() - millis), it.withPayload());
    } else if (this instanceof GetGroup it) {
      return new GetGroup(it.number(), it.group(), Math.max(0, it.waitMillis() - millis));
    } else if (this instanceof GetReply it) {
      return new GetReply(
          it.number(), it.id(), it.name(), it.signalId(), Math.max(0, it.waitMillis() - millis));
    } else if (this instanceof ReadStream it) {
      return new ReadStream(
          it.number(), it.id(), it.after(), Math.max(0, it.waitMillis() - millis));
    } else if (this instanceof Claim it) {
      long left = Math.max(0, it.waitMillis() - millis);
      return new Claim(it.number(), it.worker(), it.wanted(), left, it.ownsSession(), true);
    }
    return this;
  }

  /**
   * Submits a task.
   *
   * @param untilEnd whether the ledger answers a second time, when the task has ended
   */
  @Code(1)
  record Submit(long number, String id, TaskContent content, boolean untilEnd) implements Change {
    /** Returns the refusal of this task because its id is in use. */
    public Answer conflict() {
      String message = "another task already has the id '" + id + "'; choose another id";
      return new Answer.Refused(number, Answer.Reason.CONFLICT, message);
    }
  }

  /**
   * Submits a task with a key, unless it has overtaken the caller's previous task for that key.
   * This call, {@link GetKey}, {@link Skip} and {@link GetBacklogs} need level 2.
   */
  @Code(33)
  record SubmitAfter(Submit submit, String previous) implements Change {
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
  record SubmitAfterCall(SubmitAfter submit, long previousCall) implements Change {
    @Override
    public long number() {
      return submit.number();
    }
  }

  /** Asks for the state and the queue of a key. */
  @Code(34)
  record GetKey(long number, String key) implements Read {}

  /** Lets the key of a failed task go on without that task. */
  @Code(35)
  record Skip(long number, String id) implements SealedChange {}

  /** Asks for the blocked keys and the largest tenants. */
  @Code(36)
  record GetBacklogs(long number) implements Read {}

  /** Asks for the space of the keys. This call and the next three need level 3. */
  @Code(60)
  record GetKeySpace(long number) implements Read {}

  /**
   * Lists the keys that begin with a prefix, and have a state or a head.
   *
   * @param isBySize whether to list only keys with states, largest first, in place of all by name
   * @param limit at least 1
   */
  @Code(61)
  record ListKeys(long number, String prefix, boolean isBySize, Optional<KeyPlace> after, int limit)
      implements Read {}

  /**
   * Lists the tasks of a key in the order in which they get the key.
   *
   * @param from 0 to begin with the head, or {@link Answer.Queue#next}
   * @param limit the most tasks behind the head, at least 1
   */
  @Code(62)
  record ListQueue(long number, String key, long from, int limit) implements Read {}

  /**
   * Deletes the state of a key that has no head, unless that state has another version. The answer
   * is {@link Answer.Taken}, also if there is no state.
   */
  @Code(63)
  record DeleteKeyState(long number, String key, long version) implements SealedChange {}

  /**
   * Asks for the state of a task. The ledger answers when the task has ended, or after {@code
   * waitMillis}.
   *
   * @param withPayload whether the answer has the task's payload. No other answer has it
   */
  @Code(2)
  record Get(long number, String id, long waitMillis, boolean withPayload) implements Read {
    /** A wait without a limit: about 300 years. */
    public static final long UNTIL_END = Long.MAX_VALUE / 1_000_000;

    /** Asks for a task with its payload. */
    public Get(long number, String id, long waitMillis) {
      this(number, id, waitMillis, true);
    }
  }

  /** Cancels an open task, or lets a failed workflow clean up. */
  @Code(3)
  record Cancel(long number, String id) implements SealedChange {}

  /** Cancels a task unless it has ended. Needs level 3. */
  @Code(48)
  record CancelIfOpen(long number, String id) implements SealedChange {}

  /** Runs a failed task again. */
  @Code(4)
  record Retry(long number, String id) implements SealedChange {}

  /**
   * Works like its {@link #plain} call, and leaves the name of the caller on the tasks that it
   * changes. It needs level 3.
   *
   * @param subject the id of the task, or the name of the group
   */
  @Code(65)
  record OnBehalf(long number, String caller, Action action, String subject)
      implements SealedChange {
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
   * Sends a signal to a task, whose handler can wait for it. Sending the same value again has no
   * effect; another value under the same name and id is refused.
   *
   * @param signalId queues the signal behind the others of its name; empty for the first signal
   * @param isBrief whether the answer leaves out the history of an open task; needs level 3
   */
  @Code(10)
  record Signal(
      long number, String id, String name, Optional<String> signalId, Bytes value, boolean isBrief)
      implements SealedChange {
    public Signal(long number, String id, String name, Optional<String> signalId, Bytes value) {
      this(number, id, name, signalId, value, false);
    }
  }

  /** Asks for the history of a task from a position on, for the run with this fencing token. */
  @Code(19)
  record ReadSteps(long number, String id, long token, int from) implements Read {}

  /**
   * Asks for waiting tasks, for a program outside the mesh. The ledger answers when there is a
   * task, or after {@code waitMillis}. A claim for a specific task is answered at once.
   *
   * @param worker the program's worker id, which has the program's name and uses the number of this
   *     call as its incarnation
   * @param ownsSession whether the worker's session was opened for this claim alone
   * @param repeated whether an earlier answer may have been lost
   */
  @Code(11)
  record Claim(
      long number,
      WorkerId worker,
      Wanted wanted,
      long waitMillis,
      boolean ownsSession,
      boolean repeated)
      implements Change {}

  /**
   * Ends a {@link Claim} whose program has gone. The ledger answers both calls without tasks.
   *
   * @param worker the worker of the claim
   * @param tasks the tasks that the claim got, and the program never saw; they wait again
   */
  @Code(16)
  record Withdraw(long number, WorkerId worker, List<String> tasks) implements Change {}

  /**
   * Selects tasks for a claim.
   *
   * @param kinds the kinds that the program can run
   * @param capabilities the capabilities that the program has
   * @param task the only task that the program wants; empty for any task of those kinds
   * @param max the maximum number of tasks that the program takes at once. With 0, the claim only
   *     watches: it is answered without a task as soon as the program could get one
   */
  record Wanted(Set<String> kinds, Set<String> capabilities, Optional<String> task, int max) {
    /**
     * Only peers run this kind, because a program could approve a vote that nobody has voted for.
     */
    public static final String VOTE_KIND = "mesh.vote";

    public boolean accepts(Requirement requirement) {
      return kinds.contains(requirement.kind())
          && !requirement.kind().equals(VOTE_KIND)
          && CapabilityMatch.of(requirement, capabilities).coverage() == 1;
    }
  }

  /**
   * Asks for the tasks that a {@link Claim} could get now, and for the tasks that a session holds.
   *
   * @param kinds the kinds of tasks to list; empty for all kinds
   * @param capabilities what the program offers. If present, the list has only the tasks that a
   *     claim without an id gets, in the order of such claims
   * @param limit the maximum number of tasks in each of the two lists
   */
  @Code(15)
  record ListReady(
      long number,
      Set<String> kinds,
      Optional<Set<String>> capabilities,
      Optional<String> session,
      int limit)
      implements Read {}

  /** Assigns a waiting task to a specific peer. */
  @Code(14)
  record Assign(long number, String id, PeerId peer) implements SealedChange {}

  /**
   * Asks for a task without its history, if it is open. That is cheap for any task. It needs level
   * 3.
   *
   * @param token 0, or works like that of {@link Progress}
   */
  @Code(64)
  record Glance(long number, String id, long token, Optional<String> progress) implements Read {}

  /** Asks whether a program still holds a claimed task. The call can also carry a progress note. */
  @Code(12)
  record Progress(long number, String id, long token, Optional<String> progress)
      implements Change {}

  /**
   * Says that a program no longer works on a claimed task. An open task waits again, and a stopped
   * one may clean up. From level 2 on.
   */
  @Code(32)
  record GiveBack(long number, String id, long token) implements Change {}

  /** Reports the result of a claimed task, or of its latest steps. */
  @Code(13)
  record Finish(long number, Result result) implements Change {}

  /**
   * Works like {@link Finish}, but a success that counts is answered with {@link Answer.Taken}. It
   * needs level 3.
   */
  @Code(59)
  record FinishBriefly(Finish finish) implements Change {
    @Override
    public long number() {
      return finish.number();
    }
  }

  /**
   * Pauses or resumes a kind of task. Waiting tasks of a paused kind get no worker.
   *
   * @param paused whether the kind is paused from now on
   */
  @Code(6)
  record SetPaused(long number, String kind, boolean paused) implements SealedChange {}

  /** Makes this leader and all later ones drop the copies of the caller's call with this number. */
  @Code(20)
  record Seal(long number) implements Change {}

  /** Asks for the paused kinds. */
  @Code(7)
  record GetPaused(long number) implements Read {}

  /**
   * Asks how many tasks of a task group are open, and how the others have ended. The ledger answers
   * when all of them have ended, or after {@code waitMillis}.
   */
  @Code(8)
  record GetGroup(long number, String group, long waitMillis) implements Read {}

  /**
   * Lists the task groups whose names begin with {@code prefix}, in alphabetical order.
   *
   * @param after the list begins after this name; empty to begin with the first
   */
  @Code(30)
  record ListGroups(long number, String prefix, String after, int limit) implements Read {}

  /** Lists the tasks that programs outside the mesh hold under these sessions. */
  @Code(29)
  record ListHeld(long number, Set<String> sessions, int limit) implements Read {}

  /** Cancels the open tasks of a task group. The ledger answers when all of them have ended. */
  @Code(9)
  record CancelGroup(long number, String group) implements SealedChange {}

  /** Lists tasks. */
  @Code(5)
  record ListTasks(long number, Filter filter) implements Read {}

  /**
   * Lists tasks that have all of some tags. It needs level 2.
   *
   * @param filter must be by time, unless there are no tags
   * @param withState whether each task has its entry {@code state:}
   */
  @Code(47)
  record FindTasks(long number, Filter filter, Map<String, String> tags, boolean withState)
      implements Read {}

  /** Asks for the counts of the kinds whose names are greater than {@code after}. */
  @Code(17)
  record GetCounts(long number, String after) implements Read {}

  /** Asks for the last hour and the workers of some kinds. */
  @Code(31)
  record GetActivity(long number, List<String> kinds) implements Read {}

  /**
   * Queues a signal, and first starts its task if no open one has the id. An ended task gives way,
   * unless it has this signal already; a failed one is a conflict. The answer is {@link
   * Answer.Found}. This and the calls up to {@link RepairTask} need level 2.
   *
   * @param signal must have an id
   */
  @Code(37)
  record SignalOrStart(Signal signal, TaskContent content) implements SealedChange {
    @Override
    public long number() {
      return signal.number();
    }
  }

  /**
   * Asks for the handler's reply to a queued signal. The answer is {@link Answer.Value}, or {@link
   * Answer.Found} if the task has ended without a reply or the wait is over. If no reply can come
   * from an open task, the call is refused as {@code GONE}.
   */
  @Code(38)
  record GetReply(long number, String id, String name, String signalId, long waitMillis)
      implements Read {}

  /**
   * Asks for the events after a number. The ledger answers when there are any, when the task has
   * ended, or after the wait.
   */
  @Code(39)
  record ReadStream(long number, String id, long after, long waitMillis) implements Read {}

  /**
   * Stores a piece of a value that the task {@code id} will refer to within ten minutes. The answer
   * is {@link Answer.Taken}.
   *
   * @param kind the kind whose share of the disk the value takes until then, unless that task is
   *     open
   */
  @Code(40)
  record PutPiece(long number, String id, String kind, LargeValue.Piece piece) implements Change {}

  /**
   * Asks the ledger of a task for a piece of one of its values. The answer is {@link Answer.Value}.
   */
  @Code(41)
  record GetPiece(long number, LargeValue value, int index) implements Read {}

  /**
   * Asks whether a task refers to a large value. The answer is {@link Answer.Taken}, or a refusal
   * as {@code GONE}. It needs level 3.
   */
  @Code(66)
  record FindValue(long number, String id, LargeValue value) implements Read {}

  /** Sets the retention of a kind in one ledger. The answer is {@link Answer.Taken}. */
  @Code(42)
  record SetRetention(long number, KindRetention retention) implements SealedChange {}

  @Code(43)
  record GetRetentions(long number) implements Read {}

  /** Chooses the rules of a kind in one ledger. The answer is {@link Answer.Taken}. */
  @Code(67)
  record SetCompat(long number, String kind, Compat compat) implements SealedChange {}

  @Code(68)
  record GetCompatKinds(long number) implements Read {}

  /**
   * Asks for all entries of any kept task from a position on. The answer is {@link Answer.History}.
   */
  @Code(44)
  record ReadHistory(long number, String id, int from) implements Read {}

  /** Asks what a repair would do. The answer is {@link Answer.Planned}. */
  @Code(45)
  record PlanRepair(long number, String id, Repair repair) implements Read {}

  /**
   * Repairs a task, once for each call. Give it the check and the copy's id from a plan. The answer
   * is {@link Answer.Taken}.
   */
  @Code(46)
  record RepairTask(long number, String id, Repair repair) implements SealedChange {}

  /** Brings letters from another ledger. */
  @Code(18)
  record Deliver(long number, Letter.Batch letters) implements Change {}

  /**
   * Selects the tasks to list.
   *
   * @param phase only tasks in this phase
   * @param after the id of the task after which the list goes on
   * @param group only tasks of this task group
   * @param idPrefix only tasks whose ids start with this text
   * @param byTime empty for a list in the order of the ids
   */
  record Filter(
      Optional<Phase> phase,
      int limit,
      Optional<String> after,
      Optional<String> group,
      String idPrefix,
      Optional<ByTime> byTime) {
    /** Selects a list in the order of the ids. */
    public Filter(
        Optional<Phase> phase, int limit, Optional<String> after, Optional<String> group) {
      this(phase, limit, after, group, "", Optional.empty());
    }

    /** Selects a list of tasks with any ids. */
    public Filter(
        Optional<Phase> phase,
        int limit,
        Optional<String> after,
        Optional<String> group,
        Optional<ByTime> byTime) {
      this(phase, limit, after, group, "", byTime);
    }

    public Comparator<ListKey> order() {
      return byTime
          .map(it -> it.newestFirst() ? ListKey.OLDEST_FIRST.reversed() : ListKey.OLDEST_FIRST)
          .orElse(ListKey.BY_ID);
    }

    /** Returns the filter for the next {@code more} tasks after a listed one. */
    public Filter following(ListKey last, int more) {
      Optional<ByTime> next = byTime.map(it -> it.following(last.submittedAt()));
      return new Filter(phase, more, Optional.of(last.id()), group, idPrefix, next);
    }

    public boolean accepts(TaskView task) {
      TaskRecord record = task.record();
      return accepts(task.phase())
          && accepts(ListKey.of(record))
          && (group.isEmpty() || record.content().readGroup().equals(group))
          && (kind().isEmpty() || acceptsKind(record.content().readKind()));
    }

    public boolean accepts(Phase other) {
      return phase.isEmpty() || phase.get() == other;
    }

    /** Returns whether a task with this key is in the range of the list. */
    public boolean accepts(ListKey key) {
      return key.submittedAt() >= earliest()
          && key.submittedAt() <= latest()
          && key.id().startsWith(idPrefix)
          && isAfterCursor(key);
    }

    /** Returns a text that no id of a list in the order of the ids precedes. */
    public String lowestId() {
      return after.filter(id -> id.compareTo(idPrefix) > 0).orElse(idPrefix);
    }

    /** Returns whether this text is greater than all ids that start with the prefix. */
    public boolean isPastPrefix(String id) {
      return !id.startsWith(idPrefix) && id.compareTo(idPrefix) > 0;
    }

    public boolean acceptsKind(String other) {
      return kind().map(other::equals).orElse(true);
    }

    private Optional<String> kind() {
      return byTime.flatMap(ByTime::kind);
    }

    public boolean isAfterCursor(ListKey key) {
      long time = byTime.map(ByTime::afterMillis).orElse(0L);
      return after.isEmpty() || order().compare(key, new ListKey(time, after.get())) > 0;
    }

    /** Returns the earliest time of submission that a listed task can have. */
    public long earliest() {
      return byTime
          .map(
              it ->
                  Math.max(it.since(), after.isEmpty() || it.newestFirst() ? 0 : it.afterMillis()))
          .orElse(Long.MIN_VALUE);
    }

    /** Returns the latest time of submission that a listed task can have. */
    public long latest() {
      return byTime
          .map(
              it ->
                  after.isPresent() && it.newestFirst()
                      ? Math.min(it.until() - 1, it.afterMillis())
                      : it.until() - 1)
          .orElse(Long.MAX_VALUE);
    }
  }

  /**
   * Orders a list by the time of submission, and selects what only such a list can select. Times
   * are wall clock milliseconds.
   *
   * @param kind only tasks of this kind
   * @param since only tasks that were submitted at this time or later
   * @param until only tasks that were submitted before this time
   * @param afterMillis when the task {@link Filter#after} was submitted
   */
  record ByTime(
      Optional<String> kind, long since, long until, boolean newestFirst, long afterMillis) {
    ByTime following(long millis) {
      return new ByTime(kind, since, until, newestFirst, millis);
    }
  }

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
