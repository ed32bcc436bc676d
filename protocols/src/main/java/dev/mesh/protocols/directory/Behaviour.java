package dev.mesh.protocols.directory;

import static dev.mesh.protocols.directory.Build.BASE_LEVEL;
import static dev.mesh.protocols.directory.Build.LEVEL_2;
import static dev.mesh.protocols.directory.Build.LEVEL_3;
import static dev.mesh.protocols.directory.Build.LEVEL_4;
import static dev.mesh.protocols.directory.Build.LEVEL_5;

/**
 * A behaviour that a mesh has only from some feature level on. Each constant says what happens
 * below its level. Code asks for a behaviour, and never compares a level with a number.
 *
 * <p>The whole algorithms of old releases are in classes whose names begin with {@code Release02}
 * or {@code Release03}.
 */
public enum Behaviour {
  // ---- level 1, which only the ledger's entries from release 0.2 lack

  /** A task watches its predecessors by letters. Before, its waits follow from its record. */
  WATCHES(BASE_LEVEL),
  /** A kind has totals and a last hour. Before, nothing is counted. */
  STATISTICS(BASE_LEVEL),
  /** The ledger counts the starts of a rate limit. Before, only the leader did. */
  COUNTED_RATES(BASE_LEVEL),

  // ---- level 2, release 0.4: the ledger

  /** Work that grows with a fan-out goes in lots. Before, one entry does most of it. */
  WORK_IN_LOTS(LEVEL_2),
  /** A history has notes, and the ledger notes each wait. Before, notes are refused. */
  NOTES(LEVEL_2),
  /** A clean-up waits for stopped runs and for its children. Before, it waits for a fixed time. */
  CLEANUP_WAITS(LEVEL_2),
  /** A signal to a stopped task goes to its clean-up. Before, it is refused. */
  SIGNALS_TO_CLEANUP(LEVEL_2),
  /** A cancel lets a failed workflow clean up. Before, it spares every failed task. */
  CANCEL_OF_FAILED(LEVEL_2),
  /** A signal stays beside its id, so that it can get a reply. Before, the two may part. */
  REQUESTS(LEVEL_2),
  /** An ended task counts the signals that it has not taken. Before, it does not show them. */
  UNTAKEN_SIGNALS(LEVEL_2),
  /** A failed child shows that its parent has gone on. Before, it has no such mark. */
  HANDLED_FAILURES(LEVEL_2),
  /** A task that gets further forgets its lost workers. Before, all of them count. */
  PROGRESS_CLEARS_LOSSES(LEVEL_2),
  /** A manual retry gives steps their retries back. Before, they stay used up. */
  FRESH_RETRIES(LEVEL_2),
  /** A child is never taken for another task with its usual id. Before, the id decides. */
  TRUE_CHILD_IDS(LEVEL_2),
  /** A task learns of each failed predecessor. Before, it knows only the first. */
  ALL_FAILED_PREDECESSORS(LEVEL_2),
  /** Successors share a large result, and learn if it is not kept. Before, each gets a copy. */
  SHARED_RESULTS(LEVEL_2),
  /** A task that continues as new goes to the end of its line. Before, it keeps its rank. */
  REQUEUE_ON_CONTINUE(LEVEL_2),
  /** A task that no worker can run leaves its limit to others. Before, it may block them. */
  SHELVED_PERMITS(LEVEL_2),
  /** The ledger keeps large values. Before, a reference to one is plain data. */
  LARGE_VALUES(LEVEL_2),
  /** Tasks have tags, and lists find them. Before, tags are refused. */
  TAGS(LEVEL_2),
  /** Tasks have streams of chunks and replies. Before, these are refused. */
  STREAMS(LEVEL_2),
  /** Tasks have keys, tenants and several limits. Before, these are refused. */
  KEYS(LEVEL_2),
  /** Ended tasks can keep their whole histories and be repaired. Before, they keep previews. */
  ARCHIVE(LEVEL_2),
  /** An answer has the code of a task's wait. Before, it has only the text. */
  WAIT_CODES(LEVEL_2),

  // ---- level 2, release 0.4: the peers

  /** A worker bids with the slots of each kind. Before, it has one number for all. */
  OWN_SLOTS(LEVEL_2),
  /** Handlers can ask for votes. Before, no peer runs that kind. */
  VOTES(LEVEL_2),
  /** Tasks and schedules have the fields that release 0.4 has added. Before, they are refused. */
  TASK_METADATA(LEVEL_2),
  /** A directory has discards. Before, they are refused. */
  DISCARDS(LEVEL_2),
  /** Leaders follow pins, and leave weak and drained peers. Before, they are only balanced. */
  LEADER_POLICY(LEVEL_2),
  /** Heartbeats carry the grades of links. Before, they have none. */
  LINK_GRADES(LEVEL_2),
  /** A leader sends several chunks of a snapshot at once. Before, it waits for each. */
  PIPELINED_SNAPSHOTS(LEVEL_2),
  /** A backup has all groups at one instant. Before, it copies them one by one. */
  BACKUP_AT_ONE_INSTANT(LEVEL_2),
  /** A mesh that is founded at this level spreads its namespaces by a hash. Before, by slices. */
  HASHED_NAMESPACES(LEVEL_2),

  // ---- level 3, release 0.5

  /** A task shows what its handler's library has warned of. Before, only the worker logs it. */
  WARNINGS(LEVEL_3),
  /** A task shows the stack of its handler's latest exception. Before, it has only the message. */
  STACKS(LEVEL_3),
  /** Calls with one name are told apart by their arguments. Before, only their order counts. */
  FINGERPRINTS(LEVEL_3),
  /** A parent fails at once with its failed child. Before, it uses up its retries first. */
  LAST_ATTEMPT(LEVEL_3),
  /**
   * A result or a signal that a full history cannot hold becomes a large value. Before, it fails.
   */
  OVERFLOW_TO_LARGE_VALUES(LEVEL_3),
  /** A long history is stored in segments. Before, a checkpoint rewrites all of it. */
  HISTORY_SEGMENTS(LEVEL_3),
  /** A task goes back to the worker that has cached its history. Before, any worker gets it all. */
  CACHED_HISTORIES(LEVEL_3),
  /** Answers to signals and workers can leave out the history. Before, they have its previews. */
  BRIEF_ANSWERS(LEVEL_3),
  /** A library stores what a value needs beside its JSON. Before, it warns of the loss. */
  VALUE_ADDITIONS(LEVEL_3),
  /** Tasks have headers, which their children inherit. Before, headers are refused. */
  HEADERS(LEVEL_3),
  /** A wrong version passes a task to other programs of the same name. Before, all must wait. */
  UNFIT_SESSIONS(LEVEL_3),
  /** A mesh can be sealed for a final backup. Before, that is refused. */
  FINAL_BACKUP(LEVEL_3),
  /** A cancel can spare a failed workflow. Before, there is no such call. */
  CANCEL_IF_OPEN(LEVEL_3),
  /** A result can be confirmed without its task. Before, the answer always has the task. */
  BRIEF_FINISH(LEVEL_3),
  /** A task with a key names its caller's previous call. Before, it names only that task. */
  KEY_ORDER_BY_CALL(LEVEL_3),
  /** An award ends the wait for a start time. Before, a clock that jumps back revives it. */
  AWARD_ENDS_START_TIME(LEVEL_3),
  /** The ledger counts and lists the states of keys and the blocked heads. Before, it does not. */
  KEY_SPACE(LEVEL_3),
  /** A retry that was logged behind a discard is stale. Before, it opens the emptied task. */
  NO_RETRY_AFTER_DISCARD(LEVEL_3),
  /** Repairs and retries look at all that has used a result. Before, they see only their task. */
  CAREFUL_REPAIRS(LEVEL_3),
  /** A cancelled workflow keeps a history that its previews would cut. Before, it may lose it. */
  ARCHIVE_OF_CANCELLED(LEVEL_3),
  /** A task stays readable when a later one takes its id. Before, it is deleted. */
  EARLIER_TASKS(LEVEL_3),
  /** A signal that may start a task goes to the next one if it is not taken. Before, it is lost. */
  NEXT_TASKS(LEVEL_3),
  /**
   * A task knows the ids of its latest 100,000 signals. Before, it keeps 1,000 when it restarts.
   */
  OLD_SIGNAL_IDS(LEVEL_3),
  /** A caller gets the reply of a clean-up. Before, it is told that no reply will come. */
  REPLIES_OF_CLEANUP(LEVEL_3),
  /** A clean-up stores the state that matches its effects. Before, it drops nearly every state. */
  STATE_OF_CLEANUP(LEVEL_3),
  /** A clean-up gets the results of uncancellable steps that end late. Before, it repeats them. */
  LATE_RESULTS(LEVEL_3),
  /** A stream keeps text before a checkpoint, and none of a caught failure. Before, the reverse. */
  TEXT_THAT_COUNTS(LEVEL_3),
  /** A failed proxy keeps the result of its retried child. Before, it may start that child anew. */
  RETRY_OF_PROXY(LEVEL_3),
  /** A keyed child fails only in a true deadlock. Before, it fails if one is possible. */
  DEADLOCK_PROBES(LEVEL_3),
  /** A parent that ends without asking for a refused child gets a warning. Before, it gets none. */
  WARNING_OF_REFUSED_CHILD(LEVEL_3),
  /** The successors in a key hear of an end in the order of acceptance. Before, by their ids. */
  SUCCESSORS_IN_KEY_ORDER(LEVEL_3),
  /** A task joins its key behind those whose times have come. Before, it may overtake them. */
  DELAYS_IN_KEY_ORDER(LEVEL_3),
  /** Only a task that has run sets the time to live of its key. Before, any head does. */
  TTL_OF_RUN(LEVEL_3),
  /** A worker may complete several tasks of a key in one report. Before, each needs its own. */
  KEY_BATCHES(LEVEL_3),
  /** A task that a bulk cancel includes cannot start with its key. Before, it may. */
  NO_START_IN_BULK_CANCEL(LEVEL_3),
  /** A debounced task has the rank of the one that it replaces. Before, it goes to the back. */
  DEBOUNCE_KEEPS_RANK(LEVEL_3),
  /** A parent learns which task has superseded its child. Before, it sees only a cancel. */
  WINNER_OF_CHILD(LEVEL_3),
  /** Tasks that an event has woken wait by their ranks. Before, younger ones may block them. */
  WOKEN_LINES(LEVEL_3),
  /**
   * Tasks with a tenant or several limits wait in lanes, and all tasks take part in the rounds.
   * Before, each task gets a round when it is due, and takes its permits one after the other.
   */
  LANES(LEVEL_3),
  /** A keyed child whose answer is owed does not start again. Before, a restore may start it. */
  OWED_CHILD_STARTS_ONCE(LEVEL_3),
  /** A list by several tags reads only the tasks that have two of them. Before, it joins them. */
  TAG_PAIRS(LEVEL_3),
  /** A task shows who has cancelled or retried it. Before, it shows no name. */
  NAMED_CALLERS(LEVEL_3),
  /** Tokens can have scopes, and callers can make passes. Before, both are refused. */
  SCOPES(LEVEL_3),

  // ---- level 4, release 0.6

  /** A kind can keep the rules of release 0.4. Before, the level decides for all kinds. */
  COMPAT_KINDS(LEVEL_4),
  /** Notes on types travel over HTTP in fields of their own. Before, they are white space. */
  TYPE_FIELDS(LEVEL_4),
  /** Bids tell the slots and the processor load. Before, no work moves from hot to cold. */
  LOAD_IN_BIDS(LEVEL_4),
  /** A leader shows its workers and their bids, and drains programs. Before, that is refused. */
  WORKER_VIEWS(LEVEL_4),
  /** Ledgers know the teams and their quotas. Before, the oldest tasks of any team make room. */
  TEAMS(LEVEL_4),
  /** A history can be exact, and its calls have ids. Before, exact kinds run as strict ones. */
  EXACT_KINDS(LEVEL_4),
  /**
   * A clean-up gets the result of each child that has done its work. Before, only of keyed ones.
   */
  RESULTS_OF_ALL_CHILDREN(LEVEL_4),
  /** Warnings name the harm that an exact kind prevents. Before, a late child gets no warning. */
  WARNINGS_OF_ENDINGS(LEVEL_4),
  /**
   * After lost writes, streams and the states of keys skip the lost numbers. Before, only tokens
   * do.
   */
  RAISED_POSITIONS(LEVEL_4),
  /** A rate and a cap with one key have their own permits. Before, they share them. */
  SEPARATE_PERMITS(LEVEL_4),
  /** An operator can list limits, and override their numbers. Before, that is refused. */
  LIMIT_OVERRIDES(LEVEL_4),
  /** An exact kind's time to live covers only its own state. Before, it covers any state. */
  TTL_OF_WRITER(LEVEL_4),
  /** A claimed task has a seed for the idempotency keys of its steps. Before, it has none. */
  SEEDS(LEVEL_4),
  /** A schedule can be put and paused in one step. Before, that is refused. */
  PAUSED_SCHEDULES(LEVEL_4),
  /** A task always keeps the time of its first submission. Before, a retried task may lose it. */
  FIRST_SUBMISSION(LEVEL_4),
  /** Tokens can expire and rotate. Before, both are refused. */
  TOKEN_LIFETIMES(LEVEL_4),
  /** An entry can say how long its step took. Before, that is refused. */
  STEP_DURATIONS(LEVEL_4),

  /** A team can list its blocked keys and its tenants. Before, that is refused. */
  TEAM_BACKLOGS(LEVEL_4),
  /** Due tasks keep their order in a key when the clock is set back. Before, they may not. */
  FOLLOWERS_IN_KEY_ORDER(LEVEL_4),
  /** An exact task stays open until its work is stopped and undone. Before, it has a clean-up. */
  ENDINGS(LEVEL_4),
  /**
   * Signals have headers, can be set aside, and are listed if unread. Before, they have a value.
   */
  MAILBOX(LEVEL_4),
  /** Most signals of a long queue wait outside the history. Before, each fresh start copies all. */
  SIGNAL_BACKLOGS(LEVEL_4),
  /** A task that gets its key by a rerun sees the state of that key. Before, it sees no key. */
  KEY_STATE_IN_RERUN(LEVEL_4),

  // ---- level 5, release 0.7

  /** A signal of a backlog keeps its place in the history. Before, outcomes can overtake it. */
  SIGNALS_IN_PLACE(LEVEL_5),
  /** A submission can take the id of an ended task. Before, that is refused. */
  START_AGAIN(LEVEL_5),
  /** A handler can drop the undo of a call. Before, that is refused. */
  STANDING_WORK(LEVEL_5),
  /** The overlay rests while nothing changes. Before, neighbours talk in each round. */
  RESTING_OVERLAY(LEVEL_5),
  /** A task can wait for a fix. Before, it fails or is stuck after its retries. */
  WAITS_FOR_FIX(LEVEL_5),
  /** A Java step keeps the details of rows and of clients' errors. Before, these are lost. */
  CLIENT_DETAILS(LEVEL_5),
  /** A cancel reaches a listener beside {@code uncancellable}. Before, that block shields it. */
  LISTENER_SCOPES(LEVEL_5),
  /** A Java listener or undo is outside the agent's call that it pauses. Before, it is inside. */
  AGENT_SCOPES(LEVEL_5),
  /** A wait can end at any further event. Before, it ends only at those that it lists. */
  WIDE_WAITS(LEVEL_5),
  /** An exact task gets each accepted signal. Before, a first, stuck or ending one may not. */
  HEARD_SIGNALS(LEVEL_5),
  /** A full history has a reserve for signals and the end. Before, requests can fail its task. */
  HISTORY_RESERVE(LEVEL_5),
  /** A running child with an undo settles. Before, it ends at once if it has stored nothing. */
  SETTLED_CHILDREN(LEVEL_5),
  /** The repairs that a stuck task advises end that task. Before, some have no effect. */
  TRUE_ADVICE(LEVEL_5),
  /** A worker says how each try went. Before, the leader infers that from the entries. */
  TRY_REPORTS(LEVEL_5),
  /** A leader shows the workers that crash again and again. Before, it shows none. */
  CRASH_LOOPS(LEVEL_5),

  /** Tasks with a named retention are deleted last, and leave their ids. Before, size decides. */
  NAMED_RETENTIONS(LEVEL_5),

  /**
   * A ledger lists tasks by their ends, and notes what it deletes. Before, that is refused, and a
   * read of an archived task lacks a long payload.
   */
  LISTS_OF_ENDS(LEVEL_5),

  /** A store keeps large values in blob files. Before, each compaction copies them. */
  BLOB_FILES(LEVEL_5),
  /** A child or a next task gets its seed from its origin. Before, a restore changes its keys. */
  DERIVED_SEEDS(LEVEL_5);

  private final int level;

  Behaviour(int level) {
    this.level = level;
  }

  /** Returns the first level that has this behaviour. */
  public int level() {
    return level;
  }

  public boolean isAt(int featureLevel) {
    return featureLevel >= level;
  }
}
