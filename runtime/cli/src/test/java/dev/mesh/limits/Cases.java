package dev.mesh.limits;

import java.util.List;

/** What holds each row of {@code limits.md} about tasks, handlers and workers. */
final class Cases {
  /** A trial or a reason for the row with this first cell. A row may have several. */
  sealed interface Case {
    String what();
  }

  /** Works at and beyond the bound of a row. */
  interface Trial {
    void run(TrialPeer peer, Row row) throws Exception;
  }

  /** A heavy trial takes more than about a second, and runs only with the long tests. */
  record Tried(String what, boolean isHeavy, Trial trial) implements Case {}

  /** Another test holds the row, for the given reason. */
  record HeldBy(String what, String test, String reason) implements Case {}

  record Untried(String what, String reason) implements Case {}

  private static final String MACHINE = "the bound depends on the machine";
  private static final String SLOW = "the real bound is a long time";
  private static final String NO_PEER = "the bound is met before a ledger is asked";

  private static final String VALUE = "payload, result, signal, result of a step";
  private static final String PAYLOAD = "such a value in one piece";
  private static final String RETENTION = "retention of a kind; kinds that have one";
  private static final String HISTORY =
      "the history of a task: steps, children, timers and caught failures";
  private static final String FIRST = "outcomes in one `first`; retries of a step";
  private static final String REPORT =
      "steps and result in one report of a worker; entries in its `waitFor`";

  /** The trials run in this order. Those that push ended tasks out of the ledger are the first. */
  static final List<Case> ALL =
      List.of(
          heavy("ended tasks", StorageTrials::endedTasks),
          heavy("failed tasks", StorageTrials::failedTasks),
          heavy(
              "combinations of kind, capabilities and priority that tasks wait with",
              StorageTrials::combinations),
          cheap(PAYLOAD, TaskTrials::payloadAndSignal),
          cheap(PAYLOAD, TaskTrials::largestTask),
          cheap(PAYLOAD, TaskTrials::result),
          cheap(PAYLOAD, HistoryTrials::stepResult),
          heavy(VALUE, ValueTrials::largestValues),
          cheap(VALUE, ValueTrials::tooLargeValues),
          heavy("its large values", ValueTrials::largeHistory),
          new HeldBy(
              "large values that the calls of one peer have yet to store",
              "SendOrderTest#refusesAtOnceBeyondItsBytes",
              MACHINE),
          new HeldBy(
              "large values that wait to be sent or read at one peer",
              "SendOrderTest#theLineOfTransfersHasABound",
              NO_PEER),
          new HeldBy(
              "large values of the handlers in one JVM",
              "HeapAccountTest#holdersThatWaitForTasksLetOthersInUpToTwiceTheCapacity",
              MACHINE),
          new Untried("an uploaded value that no task uses", SLOW),
          new Untried("a handler's large value without room on the disk", SLOW),
          cheap("a chunk; its stream", ValueTrials::stream),
          heavy("a reply; its replies", ValueTrials::replies),
          cheap("tags of a task", ValueTrials::tags),
          cheap("headers of a task", ValueTrials::headers),
          cheap("headers of a signal", SignalTrials::headers),
          cheap("unread signals that a task lists", SignalTrials::unread),
          cheap(RETENTION, ValueTrials::retention),
          heavy(RETENTION, ValueTrials::kindsWithRetention),
          new HeldBy(
              "kinds that keep the rules of 0.4",
              "NextTasksTest#theKindsOf04HaveABound",
              "each kind takes a write in every ledger"),
          new HeldBy(
              "drains of outside workers",
              "MarketTest#refusesTooManyDrains",
              "each drain needs a worker"),
          cheap("the reason of a repair; each list of its plan", ValueTrials::repair),
          new Untried("open children that one repair cancels", "the bound depends on their sizes"),
          new HeldBy(
              "all tasks that wait or run", "BacklogTest#aFloodLeavesRoomForOtherKinds", MACHINE),
          new HeldBy(
              "tasks that workers hold",
              "BacklogTest#heldTasksTakeOnlyTheirPartOfTheHeap",
              MACHINE),
          new HeldBy(
              "ids of deleted tasks",
              "DeskTest#forgetsTheOldestIdsEarlyIfVeryManyTasksWereDropped",
              "millions of small tasks must end before the peer deletes so many"),
          new HeldBy(
              "ids of tasks that were deleted early",
              "EarlyDeletionsTest#theOldestIdsGoWhenTheirOwnSpaceIsFullAndTheMeshSaysSo",
              MACHINE),
          cheap("`priority`; `retries`", TaskTrials::priorityAndRetries),
          heavy("`priority`; `retries`", TaskTrials::allRetries),
          new HeldBy("pause before a retry", "DeskTest#retriesWithPausesUntilNoRetryIsLeft", SLOW),
          cheap("`timeout` and `backoff` of a task", TaskTrials::timeoutAndBackoff),
          new HeldBy("tasks that wait for one key", "TaskSimulationTest#keepsItsPromises", MACHINE),
          new HeldBy(
              "new tasks that wait to share a commit, if their key has a backlog and their callers wait for their end",
              "KeysTest#anAwaitedTaskBehindABacklogWaitsAMomentForAnotherChange",
              "a client cannot tell so short a wait from a slow commit"),
          new HeldBy(
              "the state of a key",
              "KeyedTasksTest#aStateMayHave256KiB",
              "the kit runs the same rules"),
          new HeldBy(
              "`limits` of a task; the weight of a tenant",
              "KeyedTasksTest#refusesWhatCannotWork",
              "the task's own constructor refuses it"),
          cheap("`capabilities`", TaskTrials::capabilities),
          cheap("peers that a task avoids", TaskTrials::avoidedPeers),
          new Untried("time until the runs of `agree` match", SLOW),
          cheap("tasks to wait for (`after`)", TaskTrials::predecessors),
          cheap("`per` of a `limit`", TaskTrials::period),
          cheap("peers of `agree`", TaskTrials::agreement),
          heavy("peers lost while they run one task", WorkerTrials::losses),
          new HeldBy(
              "the pause of a task that waits for a fix",
              "WaitForFixTest#aTypoWaitsAndTakesSignals",
              SLOW),
          new HeldBy(
              "open tries of such tasks, for each kind and ledger",
              "FixWaitsTest#triesOneTaskAtATimeUntilOneGetsFurther",
              SLOW),
          cheap("earlier attempts in a task's `history`", WorkerTrials::earlierAttempts),
          cheap("successors that a task shows (`awaitedBy`)", TaskTrials::shownSuccessors),
          cheap("paused kinds", StorageTrials::pausedKinds),
          heavy(
              "limits that an operator has set; keys in a page of limits",
              StorageTrials::setLimits),
          cheap("a list of tasks", StorageTrials::lists),
          new HeldBy(
              "calls of one peer that no ledger has accepted yet",
              "CallQueuesTest#refusesACallWhenTooManyWait",
              NO_PEER),
          new HeldBy(
              "calls before the peer is ready",
              "EarlyCallsTest#boundsTheWaitingCallsAndEndsThemWithTheActorSystem",
              NO_PEER),
          heavy("`when` of a schedule", StorageTrials::scheduleTimes),
          heavy("schedules", StorageTrials::schedules),
          new HeldBy(
              "times in one backfill of a schedule",
              "BackfillTest#takesAtMostAThousandTimes",
              NO_PEER),
          new Untried(
              "pending runs of a schedule; open calls about schedules at a peer",
              "they pile up only while a ledger or a shard does not answer"),
          new Untried("the wait of such a call for its shard", SLOW),
          new HeldBy("a `notify` call", "NotifyKindTest#hangsUpOnAnAnswerThatStalls", SLOW),
          heavy("a file of `mesh run --send`", CommandTrials::sentFile),
          new HeldBy(
              "matching one file name in `mesh run --each`",
              "GlobTest#givesUpAGlobThatTakesTooLong",
              NO_PEER),
          new HeldBy(
              "tasks of `mesh run` that are submitted and not yet printed",
              "RunCommandTest#runsMoreTasksThanMayBeOpenAtOnce",
              NO_PEER),
          heavy("a line of input for `mesh run`", CommandTrials::inputLine),
          new HeldBy(
              "the inputs of one command with `mesh run -n`",
              "InputsTest#startsAnotherCommandBeforeThePayloadGetsTooLarge",
              NO_PEER),
          cheap("handlers that run at a peer", HandlerTrials::slots),
          new HeldBy(
              "besides these, handlers of a typed kind",
              "WorkflowsTest#aKindRunsAsManyAtATimeAsItsConcurrencySays",
              "its own test meets the bound at a peer"),
          new HeldBy(
              "a child's exception for its parent",
              "TypedKindsTest#aParentGetsNoExceptionThatIsTooLargeOrOfAnEarlierRun",
              NO_PEER),
          new HeldBy(
              "the stack of a task's latest exception",
              "StackTextTest#theRootCauseAndItsFrameSurviveALongChainWithLongMessages",
              NO_PEER),
          new HeldBy(
              "calls of a task that are matched by their arguments",
              "OrdinaryCodeTest#callsBeyondTheRoomOfTheNoteKeepTheirOrder",
              NO_PEER),
          new Untried(
              "tasks that a Java worker runs beyond its slots, because all its handlers wait for them",
              "a chain of so many waits takes minutes"),
          new Untried(
              "the same for a Python worker; for a TypeScript worker",
              "these libraries hold their own bounds"),
          new HeldBy(
              "the checkpoints of a task's open steps",
              "TypedKindsTest#checkpointsHaveABoundThatEndedStepsDoNotUse",
              NO_PEER),
          new HeldBy(
              "threads that hang, or wait for a task, without a slot",
              "DurableStepsTest#hungThreadsLoseTheirSlotsUpToTheBound",
              "each hung thread keeps its slot for seconds"),
          heavy(HISTORY, HistoryTrials::entries),
          heavy(HISTORY, HistoryTrials::children),
          cheap(HISTORY, HistoryTrials::results),
          cheap(HISTORY, HistoryTrials::failures),
          new HeldBy(
              "a caught failure of a Java handler",
              "FailureEntriesTest#keepsAllUpToTheBoundAndThenLeavesOutTheLargestField",
              NO_PEER),
          cheap("results of its children and predecessors", HistoryTrials::resultsOfOthers),
          heavy("its signals", HistoryTrials::signals),
          heavy("its signals", HistoryTrials::signalBytes),
          heavy(
              "the payload of `continueAsNew`, with one entry for each name of a signal that was taken",
              HistoryTrials::continuation),
          new HeldBy(
              "the wait of a clean-up: for a stopped run; in all",
              "CleanupsTest#waitsNoLongerThanItsBounds",
              SLOW),
          new HeldBy(
              "the wait of an ending for a try that is lost or has timed out",
              "HistorySuiteTest#eachRunHasItsTraceAndItsEnd",
              SLOW),
          new HeldBy(
              "ids of signals that a task remembers",
              "SignalIdsTest#knowsTheLatestIdsInBoundedSpace",
              "the bound is a constant of the ledger"),
          new HeldBy(
              "names of untaken signals that an ended task shows",
              "MarksTest#anEndedTaskCountsTheSignalsThatItHasNotTaken",
              "the bound is a constant of the ledger"),
          new HeldBy(
              "attempts after which a worker that gives a task back counts as lost",
              "CleanupsTest#aTaskThatStopsEveryWorkerStillEnds",
              "the bound is a constant of the ledger"),
          cheap("its published state", HandlerTrials::state),
          cheap("steps that a task shows", HistoryTrials::shownSteps),
          cheap("steps of one run that work at the same time", HandlerTrials::parallelSteps),
          new HeldBy(
              "results of repeatable steps that are not stored yet",
              "RepeatableStepsTest#atMost32ResultsAreHeldBack",
              NO_PEER),
          new HeldBy(
              "the size of these unstored results",
              "RepeatableStepsTest#atMost128KibAreHeldBack",
              NO_PEER),
          cheap(FIRST, HandlerTrials::first),
          heavy(FIRST, HandlerTrials::stepRetries),
          cheap("progress note; error text", HandlerTrials::texts),
          cheap("output and stack of a running handler", HandlerTrials::outputAndStack),
          new HeldBy("time of an `exec` task", "ExecKindTest#theShorterTimeOutCounts", SLOW),
          cheap("each output stream of an `exec` task", CommandTrials::streams),
          heavy(
              "the same with `mesh run -- CMD` or `\"output\":\"whole\"`",
              CommandTrials::wholeOutput),
          new HeldBy(
              "such output that no client has read yet",
              "ExecOutputTest#givesUpIfNoRoomComes",
              SLOW),
          cheap("tasks in one claim (`max`)", WorkerTrials::tasksInAClaim),
          cheap("`results` in one claim", WorkerTrials::resultsInAClaim),
          cheap(
              "`running` and `results` in one request to `/v1/work/reports`",
              WorkerTrials::reportsInARequest),
          cheap(REPORT, WorkerTrials::report),
          cheap(REPORT, WorkerTrials::awaitedEntries),
          heavy(REPORT, WorkerTrials::reportOfChildren),
          heavy("results of predecessors in a claim", WorkerTrials::predecessorsInAClaim),
          new Untried(
              "a step or a result that a Java worker cannot deliver",
              "it takes a minute without a peer"),
          cheap("`lease` of a claim", WorkerTrials::lease));

  private Cases() {}

  private static Case cheap(String what, Trial trial) {
    return new Tried(what, false, trial);
  }

  private static Case heavy(String what, Trial trial) {
    return new Tried(what, true, trial);
  }
}
