package dev.mesh.protocols.tasks.desk;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.directory.Ring;
import dev.mesh.protocols.placement.HashPlacement;
import dev.mesh.protocols.tasks.bids.WorkerLiveness;
import dev.mesh.protocols.tasks.books.DeskSettings;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.ListCall;
import dev.mesh.protocols.tasks.messages.Orders;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.WorkerCall;
import dev.mesh.protocols.tasks.messages.WorkerReport;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.messages.WorkerReport.Result;
import dev.mesh.protocols.tasks.messages.WorkerReport.Returned;
import dev.mesh.protocols.tasks.messages.WorkerReport.Running;
import dev.mesh.protocols.tasks.messages.WorkerReport.StandingBid;
import dev.mesh.protocols.tasks.rows.MemoryRows;
import dev.mesh.protocols.tasks.spec.LedgerId;
import dev.mesh.protocols.tasks.spec.Limit;
import dev.mesh.protocols.tasks.spec.Moment;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.spec.TaskSpec;
import dev.mesh.protocols.tasks.spec.WorkerId;
import dev.mesh.protocols.tasks.state.LedgerState;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * A {@link Desk} with a log that commits at once. In one "turn", the fixture commits the desk's
 * entries and collects the desk's output. The test plays the workers and moves the clock.
 */
final class DeskFixture {
  static final PeerId CALLER = new PeerId("caller");
  static final WorkerId A = new WorkerId(new PeerId("a"), 1);
  static final WorkerId B = new WorkerId(new PeerId("b"), 1);
  static final DeskSettings SETTINGS = settings(11_200);

  /** With more open tasks than this, the invariants are checked only at restarts. */
  private static final int MAX_CHECKED = 50;

  final MemoryRows disk = new MemoryRows();
  LedgerState state;

  /** The feature level of the next entries. */
  int level = Build.LEVEL_2;

  private final LedgerBounds bounds;
  private final DeskSettings settings;
  private final Map<PeerId, Long> live = new HashMap<>(Map.of(A.peer(), 1L, B.peer(), 1L));
  private final Map<PeerId, Long> stopped = new HashMap<>();
  Desk desk;
  long now = 1_000_000_000;
  private long monotonic;
  private long calls;

  /** The reputation that goes with the next reports. */
  double reputation = 0.5;

  /** The messages of the last turn. */
  List<Answer> answers = List.of();

  Map<PeerId, Orders> orders = Map.of();

  /** The most changes in one entry of the last turn. */
  int largestEntry;

  /** The size of the largest entry so far. */
  int largestEntryBytes;

  /** A turn ends after so many entries. */
  int entriesPerTurn = Integer.MAX_VALUE;

  /** The latest sessions that the desk has given to its host for a check. */
  Desk.Sessions sessions = new Desk.Sessions(Set.of(), Set.of());

  DeskFixture() {
    this(SETTINGS);
  }

  DeskFixture(DeskSettings settings) {
    this(settings, LedgerBounds.DEFAULT);
  }

  DeskFixture(DeskSettings settings, LedgerBounds bounds) {
    this.settings = settings;
    this.bounds = bounds;
    this.state = new LedgerState(disk, bounds);
    changeLeader();
  }

  static DeskSettings settings(long maxOpenBytes) {
    return new DeskSettings(maxOpenBytes, 1 << 20, 60_000, 600_000, 1 << 20, 100, 1_000, 2_000);
  }

  private Moment moment() {
    return new Moment(now, monotonic);
  }

  void checkpoint() {
    disk.store(state);
  }

  /** Stores the state, reads it again, and creates a new desk. */
  void restart() {
    checkpoint();
    long reads = disk.reads;
    state.checkInvariants();
    disk.reads = reads;
    state = new LedgerState(disk, bounds);
    changeLeader();
  }

  /** Creates a new desk from the same state, as a new leader does. */
  void changeLeader() {
    HashPlacement ring = new HashPlacement(Ring.of(Map.of(A.peer(), "", B.peer(), "")));
    desk = new Desk(state, LedgerId.ONLY, settings, ring, bound -> 0, moment());
  }

  // ---- callers

  static SpecBuilder spec() {
    return new SpecBuilder();
  }

  static TaskSpec spec(int priority, int retries, long deadline) {
    return spec().priority(priority).retries(retries).deadline(deadline).build();
  }

  void submitToGroup(String id, String group) {
    submit(id, spec().group(group).build(), "");
  }

  void submit(String id) {
    submit(id, spec().build(), "");
  }

  void submitAfter(String id, String... tasks) {
    submit(id, spec().after(tasks).build(), "");
  }

  void submit(String id, int priority, int retries, Limit limit) {
    submit(id, spec().priority(priority).retries(retries).limit(limit).build(), "");
  }

  void submitAfterAny(String id, String... tasks) {
    submit(id, spec().afterAny(tasks).build(), "");
  }

  void submit(String id, TaskSpec spec, String payload) {
    call(new Call.Submit(++calls, id, TaskContent.of(spec, Bytes.utf8(payload)), false));
  }

  void submit(String id, String kind, Limit limit) {
    submit(id, spec().kind(kind).limit(limit).build(), "");
  }

  /** Reports the results of several tasks at once. */
  void complete(WorkerId worker, AwardedTask... awards) {
    List<Result> results =
        Stream.of(awards)
            .map(it -> new Result(it.id(), it.token(), now, Outcome.SUCCESS, Bytes.EMPTY))
            .toList();
    report(worker, Optional.empty(), 0, results, List.of());
  }

  void retry(String id) {
    call(new Call.Retry(++calls, id));
  }

  void call(Call call) {
    receive(call);
    turn();
  }

  /** Receives a call but runs no turn, as if the log had no room now. */
  void receive(Call call) {
    desk.receive(CALLER, call, moment());
  }

  /** Takes the next entry and puts it back, as the host does when the log refuses it. */
  void refuseEntry() {
    desk.takeEntry();
    desk.putBack();
  }

  /** Returns the present state of a task. */
  Answer.TaskView view(String id) {
    call(new Call.Get(++calls, id, 0));
    return ((Answer.Found) answers.get(0)).task();
  }

  Answer.KindCounts counts(String kind) {
    call(new ListCall.GetCounts(++calls, ""));
    return ((Answer.Counted) answers.get(0))
        .kinds().stream().filter(it -> it.kind().equals(kind)).findAny().orElseThrow();
  }

  /** Returns the tasks that a program has got for its claim in the last turn. */
  List<AwardedTask> claimed() {
    return answers.stream()
        .filter(Answer.Claimed.class::isInstance)
        .flatMap(answer -> ((Answer.Claimed) answer).tasks().stream())
        .toList();
  }

  long nextCall() {
    return ++calls;
  }

  // ---- workers

  /** Returns the command that starts a child with a payload of so many bytes. */
  static StepCommand child(String name, SpecBuilder spec, int bytes) {
    TaskContent content = TaskContent.of(spec.build(), Bytes.wrap(new byte[bytes]));
    return new StepCommand.StartChild("child:" + name, "any", false, content, Optional.empty());
  }

  /** Submits a task, and returns its award to {@link #A}, which must have a free slot. */
  AwardedTask start(String id) {
    submit(id);
    return award(A);
  }

  void store(AwardedTask run, List<StepCommand> commands) {
    end(A, run, Outcome.STEP, Bytes.EMPTY, commands.toArray(StepCommand[]::new));
  }

  /** Returns the history of a run as its handler gets it. */
  History history(AwardedTask run) {
    List<HistoryEntry> all = new ArrayList<>(run.entries());
    for (boolean isCut = run.isCut(); isCut; ) {
      call(new WorkerCall.ReadSteps(++calls, run.id(), run.token(), all.size()));
      Answer.History page = (Answer.History) answers.get(0);
      all.addAll(page.entries());
      isCut = page.isCut();
    }
    return History.of(all);
  }

  /** Sends an offer with slots and without a queue. */
  void offer(WorkerId worker, int slots) {
    offer(worker, slots, "work");
  }

  void offer(WorkerId worker, int slots, String kind) {
    StandingBid bid = new StandingBid(1, Set.of(kind), Set.of(), slots, 0, 1, Map.of());
    report(worker, Optional.of(bid), 0, List.of(), List.of());
  }

  void end(WorkerId worker, AwardedTask award, Outcome outcome, String output) {
    end(worker, award, outcome, Bytes.utf8(output));
  }

  /** Reports commands, with the end of the run or with {@link Outcome#STEP}. */
  void end(
      WorkerId worker, AwardedTask award, Outcome outcome, Bytes output, StepCommand... commands) {
    Result result = new Result(award.id(), award.token(), now, outcome, output, List.of(commands));
    report(worker, Optional.empty(), 0, List.of(result), List.of());
  }

  void runs(WorkerId worker, AwardedTask award, boolean started) {
    runs(worker, award, started, 1);
  }

  void runs(WorkerId worker, AwardedTask award, boolean started, int held) {
    Running running =
        new Running(award.id(), award.token(), started ? now : 0, Optional.of("half way"));
    report(worker, Optional.empty(), held, List.of(), List.of(running));
  }

  private void report(
      WorkerId worker,
      Optional<StandingBid> bid,
      int held,
      List<Result> results,
      List<Running> running) {
    desk.receive(
        new WorkerReport(worker, bid, held, Long.MAX_VALUE, results, running, List.of()),
        reputation,
        moment());
    turn();
  }

  void receive(WorkerReport report) {
    desk.receive(report, reputation, moment());
    turn();
  }

  /** Gives back a task that the worker has not started. */
  void giveBack(WorkerId worker, AwardedTask award) {
    List<Returned> returned = List.of(new Returned(award.id(), award.token(), "busy"));
    desk.receive(
        new WorkerReport(
            worker, Optional.empty(), 0, Long.MAX_VALUE, List.of(), List.of(), returned),
        reputation,
        moment());
    turn();
  }

  void die(WorkerId worker) {
    live.remove(worker.peer());
  }

  /** Stops a peer gracefully. Its last message to the leader is lost. */
  void stop(WorkerId worker) {
    live.remove(worker.peer());
    stopped.put(worker.peer(), worker.incarnation());
  }

  /** Returns the only award to the worker in the last turn. */
  AwardedTask award(WorkerId worker) {
    List<AwardedTask> awards = orders.get(worker.peer()).awards();
    if (awards.size() != 1) {
      throw new AssertionError("expected one award for " + worker + ", got " + awards);
    }
    return awards.get(0);
  }

  void endSession(String session) {
    desk.sessionsEnded(Set.of(session));
    turn();
  }

  // ---- time

  /** Moves the wall clock alone. */
  void jump(long millis) {
    now += millis;
    pass(0);
  }

  void pass(long millis) {
    now += millis;
    monotonic += millis;
    desk.tick(new WorkerLiveness(live, Map.of(), stopped), moment())
        .ifPresent(latest -> sessions = latest);
    desk.updateLevel(level);
    desk.forgetOld(moment());
    turn();
  }

  void passWithoutTick(long millis) {
    now += millis;
    monotonic += millis;
    desk.advance(moment());
    turn();
  }

  void turn() {
    answers = new ArrayList<>();
    orders = new HashMap<>();
    largestEntry = 0;
    for (int left = entriesPerTurn; left > 0; left--) {
      Optional<Bytes> entry = desk.takeEntry();
      if (entry.isEmpty()) {
        break;
      }
      largestEntryBytes = Math.max(largestEntryBytes, entry.get().length());
      Bytes verdicts = state.apply(entry.get(), level, List.of());
      largestEntry = Math.max(largestEntry, verdicts.length());
      if (state.kinds().openTasks() <= MAX_CHECKED) {
        state.checkInvariants();
      }
      desk.committed(verdicts);
    }
    desk.takeFaults().stream()
        .findFirst()
        .ifPresent(fault -> {
          throw fault;
        });
    Desk.Output turn = desk.takeOutput();
    turn.answers().values().forEach(answers::addAll);
    orders.putAll(turn.orders());
    turn.reads().forEach(read -> answers.add(read.answer().get()));
  }
}
