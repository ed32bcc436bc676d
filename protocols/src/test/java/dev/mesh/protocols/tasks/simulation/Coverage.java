package dev.mesh.protocols.tasks.simulation;

import dev.mesh.protocols.tasks.forms.Family;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
import dev.mesh.protocols.tasks.ledger.Letter;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Answer.Reason;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.spec.Serial;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** What the seeds so far have drawn and met. Thread-safe. */
final class Coverage {
  /** The bounds and the rare situations that the default seeds must meet. */
  enum Situation {
    FULL_HISTORY,
    FULL_SIGNALS,
    OMITTED_PREVIEWS,
    CUT_PREVIEW,
    PAGED_AWARD,
    CACHED_HISTORY,
    FULL_DISK_SHARE,
    TOO_MANY_LINES,
    TOO_MANY_PAUSED_KINDS,
    CHILD_WITHOUT_ROOM,
    RESULT_WITHOUT_ROOM,
    CHILDREN_IN_LOTS,
    SUCCESSORS_IN_LOTS,
    FULL_ENTRY,
    FULL_LIMIT,
    FULL_RATE,
    DROPPED_TASK,
    REUSED_ID,
    CHILD_WITH_SUFFIX,
    DETACHED_CHILD_OF_STOPPED_PARENT,
    CHILD_REFUSED_BY_LEDGER,
    NOTIFICATION,
    CLEANUP,
    CLEANUP_BEHIND_RUN_OF_CHILD,
    CLEANUP_BEHIND_CLEANUP,
    CLEANUP_NOT_NEEDED,
    SIGNAL_TO_CLEANUP,
    UNTAKEN_SIGNAL,
    SIGNAL_PASSED_ON,
    SIGNAL_LEFT_AS_IN_04,
    EARLIER_TASK,
    AGAIN_AFTER_FAILURE,
    AGAIN_REPEATED_AFTER_END,
    FORCED_REPAIR,
    REPEATED_NOTIFICATION,
    HANDLED_FAILURE,
    SIBLING_WITH_SUFFIX,
    RETRIED_STEPS,
    NOTE,
    TIMEOUT,
    SIGNAL_OVER_CONTINUATION,
    REPEATED_SIGNAL,
    SECOND_FAILED_PREDECESSOR,
    LATE_CHECKPOINT,
    RESTART_FROM_CHECKPOINT,
    ENTRY_OF_DEPOSED_LEADER,
    ENTRY_PUT_BACK,
    ENTRY_LINGERS,
    LEVEL_1_AFTER_LEVEL_2,
    RESTORE_WITH_OTHER_LEDGERS,
    DISCARD,
    DISCARDED_SUBMISSION,
    CAPABILITY,
    SEVERAL_LIMITS,
    CONTINUED_HEAD,
    DROPPED_RUN_OF_BATCH,
    STOPPED_HEAD,
    FAILED_KEYED_CHILD,
    KEY_AFTER_PERMANENT_FAILURE,
    KEY_AFTER_SILENT_RUN,
    KEY_WAIT_IS_OVER,
    KEYED_CHILD_IN_OTHER_LEDGER,
    CHILD_WITH_KEY_OF_ANCESTOR,
    CHILD_AT_FULL_KEY,
    OUTRUN_CANCEL,
    STATE_AFTER_CANCEL,
    DEADLOCK,
    LATE_RESULT,
    SUCCESSORS_IN_ONE_KEY,
    KEY_IN_CANCELLED_GROUP,
    WINNER_OF_CHILD,
    EXPIRED_STATE,
    START_AFTER_END,
    REPEATED_START_AFTER_END,
    REPLY,
    NO_REPLY_CAN_COME,
    END_WITHOUT_REPLY,
    RESET,
    GAP,
    REPEATED_CHUNK,
    SECOND_PIECE,
    MISSING_VALUE,
    TOO_MANY_LARGE_VALUES,
    TOO_MANY_TAGS,
    CHILD_WITH_TOO_MANY_TAGS,
    CHILD_WITH_TOO_MANY_HEADERS,
    LIST_BY_SEVERAL_TAGS,
    OWN_RETENTION_IS_OVER,
    KEPT_TASK_GIVES_WAY,
    HISTORY_IN_PAGES,
    REPAIR_STOPS_RUN,
    REPAIR_CANCELS_CHILD,
    OUTDATED_PREVIEW,
    OVERFLOW,
    AWARD_OUT_OF_TURN
  }

  /** The repairs, each with a state in which it must meet a task. */
  private static final List<String> REPAIRS =
      List.of(
          "RERUN OPEN",
          "RERUN FAILED",
          "RERUN COMPLETED",
          "RERUN CANCELLED",
          "COPY OPEN",
          "COPY FAILED",
          "COPY COMPLETED",
          "COPY CANCELLED",
          "DROP_SIGNAL OPEN",
          "DROP_SIGNAL FAILED",
          "DELETE FAILED",
          "DELETE COMPLETED",
          "DELETE CANCELLED");

  /** The changes that only release 0.2 and a restore write. */
  private static final Set<Object> NOT_OF_LEADERS =
      Set.of(Change.Release02Step.class, Change.Release02Reopen.class, Change.RaiseTokens.class);

  private final Set<Object> seen = ConcurrentHashMap.newKeySet();

  /** Records a class or a constant. */
  void add(Object drawn) {
    seen.add(drawn);
  }

  void addIf(boolean isMet, Situation situation) {
    if (isMet) {
      seen.add(situation);
    }
  }

  /** Returns the names of all that exists and was not recorded. */
  Set<String> missing() {
    Stream<Object[]> types =
        Stream.of(Change.class, Call.class, Answer.class, StepCommand.class, Letter.class)
            .map(type -> Family.recordsOf(type).toArray());
    Stream<Object[]> others =
        Stream.of(
            Serial.Mode.values(),
            REPAIRS.toArray(),
            Outcome.values(),
            Verdict.values(),
            Reason.values(),
            Status.values(),
            Situation.values());
    return missingOf(Stream.concat(types, others).flatMap(Stream::of));
  }

  /** Returns the names of the calls and commands that were not recorded. */
  Set<String> missingCalls() {
    return missingOf(
        Stream.of(Call.class, StepCommand.class)
            .flatMap(type -> Stream.of(Family.recordsOf(type).toArray())));
  }

  private Set<String> missingOf(Stream<Object> wanted) {
    return wanted
        .filter(it -> !seen.contains(it) && !NOT_OF_LEADERS.contains(it))
        .map(Object::toString)
        .collect(Collectors.toCollection(TreeSet::new));
  }
}
