package dev.mesh.protocols.pbft;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.epoch.Epoch;
import dev.mesh.protocols.pbft.epoch.EpochEffect;
import dev.mesh.protocols.pbft.epoch.Roster;
import dev.mesh.protocols.pbft.message.Digests;
import dev.mesh.protocols.pbft.message.PbftMessage;
import dev.mesh.protocols.pbft.message.Request;
import dev.mesh.protocols.simulation.EventQueue;
import dev.mesh.protocols.simulation.Network;
import dev.mesh.protocols.simulation.SeededRandom;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * Simulates several changes of replicas and keys, under load in several groups, with a bad network,
 * crashes and faulty replicas. After healing, each change is decided and each call is answered.
 *
 * <ul>
 *   <li>The checks after each step: {@link EpochInvariants}.
 *   <li>The host of the cores, and the steps at which it crashes: {@link EpochPeer}.
 *   <li>Lists, approvals and the erasing of keys: {@link EpochOperators}.
 *   <li>Lies and retired keys: {@link EpochAttackers}.
 * </ul>
 */
final class EpochSimulation {
  /** The rare situations that the usual seeds must meet. */
  enum Situation {
    FOUR_TO_SEVEN_AND_BACK,
    COMPETING_LISTS,
    RIVAL_LIST_WINS,
    WITHDRAWAL,
    APPROVAL_DURING_HAND_OVER,
    SEVERAL_GROUPS_HANDED_OVER,
    GROUP_HELD_BY_APPROVAL,
    GROUP_LEFT_OUT_OF_CHANGE,
    ALL_CRASH_AT_ONCE,
    DISK_LOST_DURING_HAND_OVER,
    DISK_LOST_TWO_EPOCHS_AFTER_ANCHOR,
    LYING_PRIMARY_AT_APPROVAL,
    LYING_PRIMARY_AT_SEAL,
    FORGED_SEAL_AND_LINK,
    QUORUM_OF_RETIRED_KEYS,
    CLIENT_TWO_EPOCHS_BEHIND,
    REPLICA_TWO_EPOCHS_BEHIND,
    CALL_ANSWERED_TWO_EPOCHS_LATER
  }

  /** The situations that the usual seeds with {@link Faults#ALL_LIARS} must meet. */
  enum Plot {
    SEVEN_TO_SEVEN_WITH_THE_SAME_LIARS,
    SEVEN_TO_SEVEN_WITH_A_NEW_LIAR,
    SEVEN_TO_FOUR_WITH_ONE_LIAR,
    SEVEN_TO_FOUR_WITHOUT_LIARS,
    FOUR_TO_SEVEN,
    SEVEN_TO_TEN,
    COLLUSION,
    DIFFERENT_LIES,
    TWO_LYING_PRIMARIES_AT_APPROVAL,
    TWO_LYING_PRIMARIES_AT_SEAL
  }

  /** The number of faulty replicas. */
  enum Faults {
    /** One of the first four replicas has any {@link Fault}. */
    ONE,
    /** The f replicas that may lie do so. Newcomers lie, too, as far as their list allows. */
    ALL_LIARS
  }

  /** The fault of the first faulty replica. */
  private enum Fault {
    LIES,
    LOSES_DISK,
    LOSES_KEY,
    SLEEPS
  }

  /** A message, which travels over a connection for each of its sender's keys. */
  record Frame(Bytes id, List<Bytes> keys, PbftMessage message, boolean isHonest) {}

  /** A client that may hear nothing during all changes, while its requests still arrive. */
  static final PeerId SLEEPER = new PeerId("sleeper");

  private static final int FAULTY_MILLIS = 2_000;
  private static final int PATIENCE_MILLIS = 200_000;
  private static final int MAX_GROUPS = 3;

  final EventQueue events = new EventQueue();
  final List<String> groups = new ArrayList<>(List.of("g0"));
  final SeededRandom random;
  final Network<Frame> network;
  final EpochInvariants invariants;
  final Faults faults;
  final EpochAttackers attackers;
  private final Set<Enum<?>> drawn;
  private final Map<PeerId, EpochPeer> peers = new TreeMap<>();
  private final Set<PeerId> deaf = new HashSet<>();
  private final EpochOperators operators;
  private final Fault fault;
  private final PeerId faulty;
  private final List<EpochPeer.Step> fatalSteps = new ArrayList<>();
  private long healAtMillis;
  private long hideDecisionUntilMillis;
  private boolean isGroupDueAtDecision;
  private boolean isUnderLoad = true;

  /**
   * @param drawn collects the situations, the decided edits, and the steps at which peers crash
   */
  EpochSimulation(long seed, Faults faults, Set<Enum<?>> drawn) {
    this.faults = faults;
    this.drawn = drawn;
    random = new SeededRandom(seed);
    network = new Network<>(events, random.fork(), this::receive);
    List<PeerId> replicas =
        TestKeys.group(faults == Faults.ONE || random.chance(20) ? 4 : 7).replicas();
    Roster first =
        new Roster(
            Stream.concat(replicas.stream(), Stream.of(new PeerId("c0"), SLEEPER))
                .map(it -> EpochOperators.entry(it, replicas.contains(it), 0))
                .toList());
    invariants = new EpochInvariants(Epoch.first(first, name -> Digests.of(Bytes.utf8(name))));
    operators = new EpochOperators(this);
    attackers = new EpochAttackers(this);
    fault =
        faults == Faults.ALL_LIARS || random.chance(25)
            ? Fault.LIES
            : random.pick(List.of(Fault.values()));
    faulty = random.chance(60) ? replicas.get(0) : random.pick(replicas);
    first.entries().forEach(it -> addPeer(it.name()).keys.add(it.key()));
    if (fault == Fault.LIES) {
      attackers.enlist(faulty, first);
    }
    if (replicas.size() == 7) {
      int distance = random.chance(70) ? 1 : (int) random.between(2, 6); // 1 is the next primary
      attackers.enlist(replicas.get((replicas.indexOf(faulty) + distance) % 7), first);
    }
  }

  /** Returns a hash of the outcome. */
  long run() {
    disturb();
    tick();
    pass(300);
    if (random.chance(60)) {
      deaf.add(SLEEPER);
    }
    if (fault == Fault.SLEEPS) {
      deaf.add(faulty);
    }
    for (long left = random.between(2, 3); left > 0; left--) {
      change();
    }
    pass(FAULTY_MILLIS / 2);
    healAtMillis = 0;
    fatalSteps.clear();
    List.of(SLEEPER, faulty).forEach(this::wake);
    pass(500);
    demandRest();
    return invariants.hash() * 31 + events.now();
  }

  private void change() {
    healAtMillis = events.now() + random.below(FAULTY_MILLIS);
    fatalSteps.addAll(random.sample(List.of(EpochPeer.Step.values()), 3));
    if (fault == Fault.LOSES_KEY
        && latest().roster().replicas().contains(faulty)
        && random.chance(50)) {
      attackers.useUpNumbers(faulty);
      peer(faulty).keys.clear();
      peer(faulty).loseDisk();
      peer(faulty).anchor = latest();
    }
    isGroupDueAtDecision = random.chance(30);
    if (random.chance(30)) {
      events.after(random.below(800), this::addGroup);
    }
    Roster before = latest().roster();
    operators.beginChange();
    demand("an approved change is decided", operators::isDecided);
    operators.endChange();
    noteLiars(before, latest().roster());
    noteIf(latest().groups().size() > 1, Situation.SEVERAL_GROUPS_HANDED_OVER);
    noteIf(latest().groups().size() < groups.size(), Situation.GROUP_LEFT_OUT_OF_CHANGE);
    healAtMillis = events.now() + random.below(FAULTY_MILLIS);
    pass(random.chance(50) ? 0 : random.below(1_000));
  }

  private void noteLiars(Roster before, Roster after) {
    List<PeerId> old = attackers.liarsIn(before);
    List<PeerId> now = attackers.liarsIn(after);
    int size = after.replicas().size();
    assertTrue(3 * now.size() < size, "the simulation draws at most f liars");
    if (before.replicas().size() == 7 && old.size() == 2) {
      noteIf(size == 7 && now.equals(old), Plot.SEVEN_TO_SEVEN_WITH_THE_SAME_LIARS);
      noteIf(size == 7 && !old.containsAll(now), Plot.SEVEN_TO_SEVEN_WITH_A_NEW_LIAR);
      noteIf(size == 4 && now.size() == 1, Plot.SEVEN_TO_FOUR_WITH_ONE_LIAR);
      noteIf(size == 4 && now.isEmpty(), Plot.SEVEN_TO_FOUR_WITHOUT_LIARS);
      noteIf(size == 10 && now.size() == 3, Plot.SEVEN_TO_TEN);
    }
    noteIf(before.replicas().size() == 4 && size == 7 && now.size() == 2, Plot.FOUR_TO_SEVEN);
  }

  private void demandRest() {
    demand(
        "all listed peers reach the last epoch",
        () -> listed().allMatch(it -> it.isUp() && it.epoch() == latest().number()));
    demand(
        "each hand-over ends, and leavers retire",
        () ->
            running().stream()
                .allMatch(it -> isLiar(it.self()) || it.status().pendingGroups().isEmpty()));
    isUnderLoad = false;
    listed().forEach(peer -> groups.forEach(peer::call));
    demand("all calls are answered", () -> listed().allMatch(it -> it.openCalls.isEmpty()));
    for (String group : groups) {
      demand(
          "all correct replicas catch up and vote",
          () ->
              listed()
                  .filter(it -> latest().roster().replicas().contains(it.self()))
                  .allMatch(it -> hasCaughtUp(it, group)));
      demand(
          "the states of earlier epochs are deleted",
          () -> listed().noneMatch(it -> hasOldState(it, group)));
    }
  }

  /** With f above 1, a replica without its disk may wait for a view that too few others want. */
  private boolean hasCaughtUp(EpochPeer peer, String group) {
    boolean isLarge = latest().roster().replicas().size() > 4;
    return peer.executedIn(group) == invariants.length(group)
        && peer.statusOf(group)
            .map(PbftStatus::own)
            .filter(it -> it.recovery().isEmpty() || (isLarge && it.wantedView() > it.view()))
            .isPresent();
  }

  private static boolean hasOldState(EpochPeer peer, String group) {
    return peer.chain().epochs().stream()
        .filter(it -> it.number() < peer.epoch())
        .flatMap(it -> peer.read(it.replicaSet(group).groupId()).stream())
        .anyMatch(it -> it.sequence() != DiskRecord.PERMANENT);
  }

  private void demand(String what, BooleanSupplier condition) {
    long deadline = events.now() + PATIENCE_MILLIS;
    while (!condition.getAsBoolean()) {
      assertTrue(
          events.now() < deadline,
          () ->
              "%s (%s %s, replicas %s, %s): %s"
                  .formatted(
                      what, faulty, fault, latest().roster().replicas(), attackers, running()));
      pass(PbftSimulation.TICK_MILLIS);
    }
  }

  private void pass(long millis) {
    events.run(events.now() + millis, () -> false);
  }

  private void tick() {
    events.after(PbftSimulation.TICK_MILLIS, this::tick);
    for (EpochPeer peer : running()) {
      if (isUnderLoad && peer.openCalls.size() < 3 && random.chance(15)) {
        peer.call(random.pick(groups));
      }
      if (peer.isUp() && isLiar(peer.self()) && random.chance(20)) {
        attackers.forge(peer);
      }
      if (peer.isUp()) {
        operators.attend(peer);
      }
    }
    listed()
        .filter(this::isStranded)
        .forEach(peer -> {
          peer.crash();
          peer.anchor = latest();
          peer.start();
        });
  }

  /** Returns whether all correct peers that had the link which a peer needs have left. */
  private boolean isStranded(EpochPeer peer) {
    return peer.isUp()
        && !isDeaf(peer.self())
        && peer.epoch() < latest().number() - 1
        && listed()
            .noneMatch(it ->
                it.anchor.number() <= peer.epoch()
                    && it.epoch() > peer.epoch()
                    && !isDeaf(it.self()));
  }

  private void wake(PeerId name) {
    if (deaf.remove(name)
        && peer(name).epoch() + 2 <= latest().number()
        && latest().roster().names().contains(name)) {
      note(
          name.equals(SLEEPER)
              ? Situation.CLIENT_TWO_EPOCHS_BEHIND
              : Situation.REPLICA_TWO_EPOCHS_BEHIND);
    }
  }

  /** Lets each peer join a new group at its own time, and call it at once. */
  private void addGroup() {
    if (groups.size() < MAX_GROUPS) {
      String group = "g" + groups.size();
      groups.add(group);
      int spreadMillis = random.pick(List.of(1, 400));
      for (EpochPeer peer : peers.values()) {
        int millis = random.below(spreadMillis);
        events.after(millis, () -> peer.join(group));
        events.after(millis + 15L, () -> peer.call(group));
      }
    }
  }

  private void disturb() {
    events.after(random.between(50, 400), this::disturb);
    List<EpochPeer> all = peers.values().stream().filter(it -> it.isInService).toList();
    switch (events.now() < healAtMillis ? random.below(8) : -1) {
      case 0 -> crash(random.sample(all, 2));
      case 1 -> network.setFaults(random.below(40), random.below(10), random.between(1, 150));
      case 2, 3 -> cutOff(random.pick(all).self());
      case 4, 5 -> loseDisk();
      default -> {
        network.heal();
        network.setFaults(0, 0, 10);
        all.forEach(EpochPeer::start);
      }
    }
  }

  private void cutOff(PeerId one) {
    boolean isHeard = random.chance(30);
    for (PeerId other : peers.keySet()) {
      network.cut(other, one);
      if (!isHeard) {
        network.cut(one, other);
      }
    }
  }

  private void loseDisk() {
    EpochPeer peer = peer(faulty);
    if (fault == Fault.LOSES_DISK && peer.isUp()) {
      noteIf(!peer.status().pendingGroups().isEmpty(), Situation.DISK_LOST_DURING_HAND_OVER);
      noteIf(peer.epoch() >= peer.anchor.number() + 2, Situation.DISK_LOST_TWO_EPOCHS_AFTER_ANCHOR);
      peer.loseDisk();
      peer.start();
    }
  }

  /** May crash one peer or all, in the middle of a step or when its writes may be on disk. */
  void onStep(EpochPeer peer, EpochPeer.Step step) {
    if (step == EpochPeer.Step.DECISION && isGroupDueAtDecision && !operators.isDecided()) {
      isGroupDueAtDecision = false;
      hideDecisionUntilMillis = events.now() + 300; // long enough for the group to run a call
      addGroup();
    }
    if (random.chance(30) && fatalSteps.remove(step)) {
      note(step);
      List<EpochPeer> victims = random.chance(25) ? running() : List.of(peer);
      noteIf(victims.size() > 1, Situation.ALL_CRASH_AT_ONCE);
      if (random.chance(50)) {
        crash(victims);
      } else {
        events.after(random.below(15), () -> crash(victims));
      }
    }
  }

  /** Spares deaf peers, whose calls shall outlast the changes. */
  private void crash(List<EpochPeer> victims) {
    for (EpochPeer victim : victims) {
      if (!isDeaf(victim.self())) {
        victim.crash();
        events.after(random.below(200), victim::start);
      }
    }
  }

  void send(EpochPeer sender, EpochEffect.Send send) {
    PeerId from = sender.self();
    Stream<PeerId> others = send.to().stream().filter(to -> !to.equals(from));
    if (isLiar(from)) {
      others.forEach(to -> attackers.intercept(from, send.id(), to, send.message()));
      return;
    }
    invariants.onSent(send.id(), from, send.message());
    Frame frame = new Frame(send.id(), List.copyOf(sender.keys), send.message(), true);
    others.forEach(to -> network.send(from, to, frame));
    if (send.message() instanceof Request it && random.chance(5)) {
      attackers.useRetiredKeys(sender, send.id(), it);
    }
  }

  private void receive(PeerId from, PeerId to, Frame frame) {
    boolean isHidden =
        events.now() < hideDecisionUntilMillis
            && frame.id().equals(latest().replicaSet(Epoch.CONTROL).groupId());
    if (!isHidden && !isDeaf(to) && (!isLiar(to) || attackers.hears(to, from, frame))) {
      peer(to).receive(from, frame);
    }
  }

  EpochPeer addPeer(PeerId name) {
    EpochPeer peer = new EpochPeer(this, name, latest());
    peer.groups.addAll(groups);
    peers.put(name, peer);
    return peer;
  }

  EpochPeer peer(PeerId name) {
    return peers.get(name);
  }

  List<EpochPeer> running() {
    return peers.values().stream().filter(EpochPeer::isUp).toList();
  }

  /** Returns the correct participants of the latest epoch. */
  private Stream<EpochPeer> listed() {
    return latest().roster().names().stream().filter(it -> !isLiar(it)).map(this::peer);
  }

  Epoch latest() {
    return invariants.latest();
  }

  boolean isDeaf(PeerId name) {
    return deaf.contains(name);
  }

  boolean isLiar(PeerId name) {
    return attackers.isLiar(name);
  }

  void note(Enum<?> met) {
    drawn.add(met);
  }

  void noteIf(boolean isMet, Enum<?> situation) {
    if (isMet) {
      note(situation);
    }
  }
}
