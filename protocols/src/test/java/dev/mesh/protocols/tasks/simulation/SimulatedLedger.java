package dev.mesh.protocols.tasks.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.fail;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.tasks.bids.WorkerLiveness;
import dev.mesh.protocols.tasks.desk.Desk;
import dev.mesh.protocols.tasks.ledger.KeyView;
import dev.mesh.protocols.tasks.ledger.Letter;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.WorkerReport;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.simulation.Scenario.Feature;
import dev.mesh.protocols.tasks.spec.LedgerId;
import dev.mesh.protocols.tasks.state.LedgerState;
import dev.mesh.protocols.tasks.table.TaskRow;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * The replicated log of one ledger, and the desk of its leader. An entry is committed a little
 * after its proposal. A deposed leader commits nothing, and goes on proposing until the next one is
 * elected. Then the first of its entries are committed, and the others are lost.
 */
final class SimulatedLedger {
  /**
   * An entry that is not committed.
   *
   * @param draftedAfter a {@link Model#time} before the desk decided on any of its changes
   */
  private record Proposal(Bytes entry, int level, long draftedAfter) {}

  final LedgerId id;
  final LedgerLog log;
  final LogChecks checks;

  // The ends of faults.
  long slowUntil;
  long fullUntil;
  long mailHeldUntil;
  long mailLostUntil;

  private final World world;
  private final AnswerChecks answerChecks;
  private final List<LedgerLog.Entry> entries = new ArrayList<>();
  private final Deque<Proposal> proposals = new ArrayDeque<>();

  /** A replica that applies each entry at once, and keeps everything in its heap. */
  private final LedgerState observer;

  private final Optional<ColdReplica> cold;

  /** The numbers of the calls that carry the desk's letters. */
  private final Set<Long> deliveries = new HashSet<>();

  /** The numbers of the calls that the desk has received, and has not answered. */
  private final Set<Long> waiting = new TreeSet<>();

  private SimulatedPeer leader;
  private SimulatedGate gate;

  /** Null while no live peer believes that it leads. */
  private Desk desk;

  private long term;
  private boolean isDeposed;

  /** A new leader writes level 1 until this time. */
  private long level1Until;

  private int highestLevel;
  private long emptyAt;
  private long proposedAt;
  private long committedAt;

  SimulatedLedger(World world, LedgerId id, Map<Key, Bytes> firstRows) {
    this.world = world;
    this.id = id;
    this.log = new LedgerLog(world.scenario.bounds(), firstRows, entries);
    this.observer = new LedgerState(log.newDisk(), log.bounds());
    this.highestLevel = observer.level();
    this.checks = new LogChecks(world, this, observer.stamp());
    this.answerChecks = new AnswerChecks(world, this);
    this.cold =
        world.scenario.has(Feature.MEASUREMENT)
            ? Optional.of(new ColdReplica(world, log.newDisk()))
            : Optional.empty();
    world.logs.add(log);
  }

  long term() {
    return term;
  }

  /** Returns whether a majority still follows the leader of a term. */
  boolean isLedIn(long leadersTerm) {
    return term == leadersTerm && !isDeposed;
  }

  /** Returns when the latest proposed entry is committed. */
  long committedAt() {
    return committedAt;
  }

  boolean hasWorkLeft() {
    return observer.hasWorkLeft();
  }

  boolean isAtLevel5() {
    return highestLevel >= 5;
  }

  boolean isAtLevel4() {
    return highestLevel >= 4;
  }

  /** Returns whether a task gets those rules of level 3 that contradict release 0.4. */
  boolean hasRulesOf05(ModelTask task) {
    return isAtLevel3() && !checks.kindsOf04.contains(task.kind);
  }

  boolean isAtLevel3() {
    return highestLevel >= 3;
  }

  boolean isAtLevel2() {
    return highestLevel >= 2;
  }

  boolean isIdle() {
    return desk != null && desk.isIdle() && !observer.hasWorkLeft();
  }

  // ---- what a caller could ask

  void forEachTask(Consumer<TaskRecord> visitor) {
    observer.forEachTask(task -> visitor.accept(task.record()));
  }

  boolean knows(String task) {
    return observer.isKnown(task);
  }

  boolean keepsResultOf(String task) {
    return observer.ended().find(task).isPresent();
  }

  Optional<TaskRecord> find(String task) {
    return observer.find(task).map(TaskRow::record).or(() -> observer.ended().find(task));
  }

  /** Returns the tasks that the ledger keeps under other ids than this former one, oldest first. */
  List<TaskRecord> findEarlier(String formerId) {
    List<TaskRecord> found = new ArrayList<>();
    observer.ended().archive().forEach(it -> found.add(it.record()));
    found.removeIf(it ->
        it.history().find("was:").filter(was -> was.result().asUtf8().equals(formerId)).isEmpty());
    found.sort(Comparator.comparingLong(TaskRecord::order));
    return found;
  }

  boolean knowsSignal(String task, String sent) {
    return observer.kept().findWhole(task).orElseThrow().history().has(sent)
        || observer.attachments().signalIds().find(task, sent).isPresent();
  }

  boolean isAboutToStart(String task) {
    return observer.nextTasks().isDue(task) && (observer.hasWorkLeft() || observer.isStalled());
  }

  KeyView viewOf(String key) {
    return observer.keys().view(key, observer.stamp());
  }

  /** Returns the tasks that the model has for this ledger, and that nobody has deleted. */
  Stream<ModelTask> tasks() {
    return Stream.concat(world.model.all.stream(), world.model.earlier.stream())
        .filter(it -> !it.isDeleted && id.keeps(it.id));
  }

  /** Returns the open tasks that the model has for this ledger. */
  Stream<ModelTask> openTasks() {
    return world.model.open.stream().filter(it -> id.keeps(it.id));
  }

  // ---- leaders

  /** Ends the term of the leader, and elects the next one after a while. */
  void depose() {
    if (!isDeposed) {
      isDeposed = true;
      world.events.after(world.draws.below(200), this::elect);
    }
  }

  void crashed(SimulatedPeer peer) {
    if (peer == leader) {
      desk = null;
      depose();
    }
  }

  /** Ends this ledger for good, and returns its state as a backup has it. */
  LedgerState backUp() {
    desk = null;
    isDeposed = true;
    return new LedgerState(leader.replicaOf(this).storedDisk(), log.bounds());
  }

  /** Returns whether a restore has replaced this ledger. */
  boolean isReplaced() {
    return !world.ledgers.contains(this);
  }

  void elect() {
    if (isReplaced()) {
      return;
    } else if (desk != null) {
      desk.close();
    }
    for (int left = world.draws.below(proposals.size() + 1); left > 0; left--) {
      world.coverage.add(Coverage.Situation.ENTRY_OF_DEPOSED_LEADER);
      commitAfterStop(proposals.remove());
    }
    proposals.clear();
    deliveries.clear();
    waiting.clear();
    world
        .staleReports
        .entry(this)
        .ifPresent(it -> commitAfterStop(new Proposal(it, highestLevel, 0)));
    leader = world.draws.pick(world.livePeers());
    term++;
    isDeposed = false;
    level1Until = world.scenario.level2At() == 0 ? 0 : world.now() + world.draws.below(60);
    emptyAt = world.model.time;
    committedAt = world.now();
    world.log(() -> leader.id + " leads ledger " + id.number());
    SimulatedReplica replica = leader.replicaOf(this);
    replica.applyAll();
    desk =
        new Desk(
            replica.state(),
            id,
            world.scenario.settings(),
            World.RING,
            world.draws.fork(),
            world.moment());
    desk.updateFreeDisk(1 << 30);
    gate = new SimulatedGate(world, this, leader);
    world.livePeers().forEach(this::announceTo);
  }

  /** Commits an entry of a deposed leader, at which the ledger may have stopped until a discard. */
  private void commitAfterStop(Proposal proposal) {
    List<String> suspects = new ArrayList<>();
    if (proposal.level() > 1 && world.hasFaults() && world.chance(Feature.DISCARDS, 70)) {
      suspects.addAll(LogChecks.tasksIn(proposal.entry()));
      if (suspects.isEmpty() || world.draws.chance(50)) {
        forEachTask(task -> suspects.add(task.id()));
      }
    }
    commit(proposal, suspects.isEmpty() ? List.of() : List.of(world.draws.pick(suspects)));
  }

  void announceTo(SimulatedPeer peer) {
    if (leader != null) {
      PeerId announced = leader.id;
      long announcedTerm = term;
      peer.later(world.draws.below(30), () -> peer.learnLeader(this, announced, announcedTerm));
    }
  }

  // ---- the desk

  void tick(WorkerLiveness present) {
    if (desk != null) {
      desk.tick(present, world.moment())
          .ifPresent(it -> desk.sessionsEnded(world.programs.endedAmong(it.inUse())));
      desk.takeRuns();
      desk.forgetOld(world.moment());
      flush();
    }
  }

  void receive(SimulatedPeer at, PeerId caller, List<Call> calls) {
    if (at == leader && desk != null) {
      for (Call call : calls) {
        waiting.add(call.number());
        gate.received(caller, call);
        desk.receive(caller, call, world.moment());
      }
      flush();
    }
  }

  void receive(SimulatedPeer at, WorkerReport report) {
    if (at == leader && desk != null) {
      desk.receive(report, 0.5, world.moment());
      flush();
    }
  }

  /** Passes the answer of another ledger to the desk, if the desk has asked for it. */
  void delivered(SimulatedLedger other, Answer.Delivered answer) {
    if (deliveries.remove(answer.call()) && desk != null) {
      desk.delivered(other.id.number(), answer);
      flush();
    }
  }

  private void flush() {
    propose();
    desk.takeFaults().forEach(fault -> fail("a rule of the desk has thrown", fault));
    Desk.Output output = desk.takeOutput();
    output.answers().forEach(this::answer);
    output.reads().forEach(read -> answer(read.caller(), List.of(read.answer().get())));
    gate.flush();
    output.orders().forEach((to, orders) -> world.wire.send(leader.id, to, this, orders));
    output.mail().forEach((to, letters) -> deliver(world.ledgers.get(to), letters));
    waiting.removeIf(number -> world.callers.witnessOf(number).isEmpty());
    waiting.forEach(number -> world.callers.witnessOf(number).orElseThrow().waits());
  }

  private void answer(PeerId caller, List<Answer> answers) {
    for (Answer answer : answers) {
      world.coverage.add(answer.getClass());
      world.log(() -> "ledger %d answers %.200s".formatted(id.number(), answer));
      world
          .callers
          .find(answer.call())
          .ifPresent(call -> answerChecks.check(call, Wire.asReceived(answer)));
      world.callers.witnessOf(answer.call()).ifPresent(it -> it.answered(answer));
      waiting.remove(answer.call());
    }
    if (world.answersAtOnce) {
      world.wire.sendAnswers(leader.id, caller, this, answers);
    } else {
      gate.core.answered(caller, answers);
    }
  }

  private void deliver(SimulatedLedger other, Letter.Batch letters) {
    if (world.now() < mailLostUntil) {
      return;
    }
    Call call = new Call.Deliver(world.callers.nextNumber(), letters);
    deliveries.add(call.number());
    SimulatedPeer sender = leader;
    sender.later(
        Math.max(0, mailHeldUntil - world.now()),
        () ->
            sender
                .leaderOf(other)
                .ifPresent(to -> world.wire.sendCalls(sender.id, to, other, List.of(call))));
  }

  // ---- the log

  private void propose() {
    while (desk.isEntryDue((world.now() - proposedAt) * 1_000_000)) {
      Optional<Bytes> entry = desk.takeEntry((world.now() - proposedAt) * 1_000_000);
      if (entry.isEmpty()) {
        if (desk.canLinger()) {
          world.coverage.add(Coverage.Situation.ENTRY_LINGERS);
        } else {
          emptyAt = world.model.time;
        }
        return;
      } else if (world.now() < fullUntil) {
        world.coverage.add(Coverage.Situation.ENTRY_PUT_BACK);
        desk.putBack();
        return;
      }
      boolean isLevel2 = world.now() >= Math.max(world.scenario.level2At(), level1Until);
      proposals.add(
          new Proposal(entry.get(), isLevel2 ? world.scenario.levelAt(world.now()) : 1, emptyAt));
      proposedAt = world.now();
      committedAt =
          Math.max(Math.max(committedAt, slowUntil), world.now() + world.draws.between(2, 15));
      long proposedIn = term;
      long mark = gate.core.mark();
      world.events.after(committedAt - world.now(), () -> commitNext(proposedIn, mark));
    }
  }

  private void commitNext(long proposedIn, long mark) {
    if (isLedIn(proposedIn)) {
      Bytes verdicts = commit(proposals.remove(), List.of());
      leader.replicaOf(this).applyAll();
      gate.core.confirmed(mark);
      desk.committed(verdicts);
      flush();
    }
  }

  private Bytes commit(Proposal proposal, List<String> discarded) {
    world.log(() ->
        "ledger %d commits entry %d at level %d"
            .formatted(id.number(), entries.size(), proposal.level()));
    world.coverage.addIf(proposal.level() < highestLevel, Coverage.Situation.LEVEL_1_AFTER_LEVEL_2);
    highestLevel = Math.max(highestLevel, proposal.level());
    Bytes verdicts = observer.apply(proposal.entry(), proposal.level(), discarded);
    LedgerLog.Entry entry =
        new LedgerLog.Entry(proposal.entry(), proposal.level(), discarded, verdicts);
    entries.add(entry);
    checks.follow(entry, proposal.draftedAfter());
    ColdReplica.checkSize(world, entry);
    cold.ifPresent(it -> it.apply(entry, observer));
    cold.ifPresent(any -> observer.checkInvariants());
    return verdicts;
  }

  /** Checks that all replicas have the same rows, wherever their checkpoints were. Returns them. */
  NavigableMap<Key, Bytes> compareReplicas() {
    NavigableMap<Key, Bytes> rows = leader.replicaOf(this).storedDisk().rows;
    leader.replicaOf(this).state().checkInvariants();
    world
        .livePeers()
        .forEach(it ->
            assertEquals(rows, it.replicaOf(this).storedDisk().rows, "the rows of two replicas"));
    cold.filter(any -> !entries.isEmpty())
        .ifPresent(it -> assertEquals(rows, it.rows(), "the rows of a cold replica"));
    return rows;
  }
}
