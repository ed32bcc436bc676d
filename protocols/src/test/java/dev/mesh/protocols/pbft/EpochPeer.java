package dev.mesh.protocols.pbft;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.EpochInvariants.Call;
import dev.mesh.protocols.pbft.EpochSimulation.Frame;
import dev.mesh.protocols.pbft.EpochSimulation.Situation;
import dev.mesh.protocols.pbft.epoch.Chain;
import dev.mesh.protocols.pbft.epoch.Epoch;
import dev.mesh.protocols.pbft.epoch.EpochCore;
import dev.mesh.protocols.pbft.epoch.EpochEffect;
import dev.mesh.protocols.pbft.epoch.Gate;
import dev.mesh.protocols.pbft.epoch.GroupMember;
import dev.mesh.protocols.pbft.epoch.Host;
import dev.mesh.protocols.pbft.epoch.Roster;
import dev.mesh.protocols.pbft.epoch.Succession;
import dev.mesh.protocols.pbft.epoch.SuccessionStatus;
import dev.mesh.protocols.pbft.message.Certificate;
import dev.mesh.protocols.pbft.message.Fetch;
import dev.mesh.protocols.pbft.message.InvalidMessageException;
import dev.mesh.protocols.pbft.message.Notice;
import dev.mesh.protocols.pbft.message.PbftMessage;
import dev.mesh.protocols.pbft.message.Phase;
import dev.mesh.protocols.pbft.message.PublicKeys;
import dev.mesh.protocols.pbft.message.Request;
import dev.mesh.protocols.pbft.message.Signatures;
import dev.mesh.protocols.pbft.message.SignedVote;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;

/**
 * A participant with its keys and its disk. It hosts the cores as a peer's actors do: messages
 * between cores take time, and a crash can fall between any two effects.
 */
final class EpochPeer implements Host {
  /** The steps of a change, each named by the effect that shows it. */
  enum Step {
    LEDGER_WRITE,
    OFFER,
    READY,
    DECISION,
    LINK,
    SEAL,
    FINAL_VOTE,
    FETCH,
    FIRST_STATE,
    TOMBSTONE,
    HANDED_OVER
  }

  private record Listener(EpochCore core, Gate gate) {}

  final List<Bytes> keys = new ArrayList<>();
  final Set<String> groups = new TreeSet<>();
  final List<Call> openCalls = new ArrayList<>();
  Epoch anchor;

  /** Whether the operator wants this peer to run. */
  boolean isInService = true;

  private final PeerId id;
  private final EpochSimulation world;
  private final Map<Bytes, RecordDisk> disks = new HashMap<>();
  private final Set<Bytes> keysOlderThanDisk = new HashSet<>();
  private final Map<String, GroupMember<Call>> members = new TreeMap<>();
  private final Map<String, EpochInvariants.Counter> machines = new TreeMap<>();
  private final Map<Bytes, Listener> listeners = new HashMap<>();
  private final Map<Object, Long> freeAtMillis = new HashMap<>();
  private long highestEpoch;
  private Bytes checkedEpochId = Bytes.EMPTY;
  private long life;

  /** Null while the peer is down. */
  private Succession succession;

  EpochPeer(EpochSimulation world, PeerId id, Epoch anchor) {
    this.world = world;
    this.id = id;
    this.anchor = anchor;
  }

  @Override
  public PeerId self() {
    return id;
  }

  @Override
  public PublicKeys publicKeys(Roster roster) {
    return EpochKeys.of(roster);
  }

  @Override
  public Optional<Signatures> signatures(Roster roster) {
    return roster.keyOf(id).filter(keys::contains).map(key -> new EpochKeys(id, key, roster));
  }

  @Override
  public OptionalLong lostDiskNonce(Roster roster) {
    return roster.keyOf(id).filter(keysOlderThanDisk::contains).isPresent()
        ? OptionalLong.of(world.random.below(Integer.MAX_VALUE))
        : OptionalLong.empty();
  }

  @Override
  public List<DiskRecord> read(Bytes groupId) {
    return List.copyOf(disk(groupId).records);
  }

  private RecordDisk disk(Bytes groupId) {
    return disks.computeIfAbsent(groupId, any -> new RecordDisk());
  }

  void start() {
    if (isInService && !isUp()) {
      succession = new Succession(anchor, PbftSimulation.LIMITS, this, firstRequestNumber());
      operate(Succession::start);
      List.copyOf(groups).forEach(this::join);
      later(world.random.below(PbftSimulation.TICK_MILLIS), this::tick);
    }
  }

  private long firstRequestNumber() {
    return (life + 1) << 20;
  }

  void join(String group) {
    groups.add(group);
    if (isUp() && !members.containsKey(group)) {
      machines.put(group, world.invariants.new Counter(group));
      members.put(
          group,
          new GroupMember<>(
              group,
              PbftSimulation.LIMITS,
              this,
              machines.get(group),
              firstRequestNumber(),
              this::onAnswer));
      operate(it -> it.join(group));
    }
  }

  /** Loses the memory, the open calls and all writes that are not synced. */
  void crash() {
    life++;
    succession = null;
    members.clear();
    listeners.clear();
    openCalls.clear();
  }

  void loseDisk() {
    crash();
    disks.clear();
    keysOlderThanDisk.addAll(keys);
    highestEpoch = 0;
  }

  boolean hasLostDisk() {
    return !keysOlderThanDisk.isEmpty();
  }

  boolean isUp() {
    return succession != null;
  }

  long epoch() {
    return highestEpoch;
  }

  SuccessionStatus status() {
    return succession.status();
  }

  Chain chain() {
    return succession.chain();
  }

  Optional<PbftStatus> statusOf(String group) {
    return Optional.ofNullable(members.get(group)).flatMap(GroupMember::status);
  }

  long executedIn(String group) {
    return machines.get(group).count();
  }

  void operate(Function<Succession, List<EpochEffect>> input) {
    carryOut(succession, input.apply(succession));
  }

  /** Begins a call, if this peer can call the group. */
  void call(String group) {
    GroupMember<Call> member = members.get(group);
    if (member != null && member.hasFreeLane()) {
      Call call = world.invariants.issue(group, epoch(), world.random.chance(15));
      openCalls.add(call);
      carryOut(member, member.propose(call.command(), call));
    }
  }

  private void onAnswer(Call call, Bytes answer) {
    assertTrue(openCalls.remove(call), "a call is answered once");
    world.invariants.onAnswered(call, answer);
    world.noteIf(epoch() >= call.epoch() + 2, Situation.CALL_ANSWERED_TWO_EPOCHS_LATER);
  }

  private void tick() {
    later(PbftSimulation.TICK_MILLIS + world.random.below(5), this::tick);
    for (GroupMember<Call> member : members.values()) {
      later(0, () -> carryOut(member, member.onTick()));
      later(0, () -> carryOut(member, member.onClientTick(call -> false)));
    }
    operate(Succession::onTick);
  }

  void receive(PeerId from, Frame frame) {
    Listener listener = listeners.get(frame.id());
    if (listener != null && isAdmitted(listener.gate(), from, frame)) {
      deliver(listener.core(), frame.id(), from, frame.message());
    }
  }

  private static boolean isAdmitted(Gate gate, PeerId from, Frame frame) {
    try {
      return frame.keys().stream().anyMatch(key -> gate.admits(from, key, frame.message()));
    } catch (InvalidMessageException e) {
      assertFalse(frame.isHonest(), () -> "a correct participant commits no offence: " + e);
      return false;
    }
  }

  private void deliver(EpochCore core, Bytes groupId, PeerId from, PbftMessage message) {
    carryOut(core, core.onMessages(groupId, from, List.of(message)));
  }

  private void carryOut(EpochCore core, List<EpochEffect> effects) {
    checkEpoch();
    long present = life;
    for (EpochEffect effect : effects) {
      if (life == present) {
        carryOut(core, effect);
        stepOf(core, effect).ifPresent(step -> world.onStep(this, step));
      }
    }
  }

  private void checkEpoch() {
    world.invariants.onRunning(keys);
    Epoch current = chain().current();
    assertTrue(current.number() >= highestEpoch, "no participant returns to an earlier epoch");
    highestEpoch = current.number();
    if (!current.id().equals(checkedEpochId)) {
      checkedEpochId = current.id();
      chain().epochs().forEach(world.invariants::onEpoch);
    }
  }

  private void carryOut(EpochCore core, EpochEffect effect) {
    switch (effect) {
      case EpochEffect.Send it -> {
        world.send(this, it);
        if (it.to().contains(id)) {
          later(0, () -> deliver(core, it.id(), id, it.message()));
        }
      }
      case EpochEffect.Persist it -> inOrder(it.id(), () -> persist(core, it));
      case EpochEffect.Listen it -> listeners.put(it.id(), new Listener(core, it.gate()));
      case EpochEffect.Unlisten it -> listeners.remove(it.id());
      case EpochEffect.Publish it ->
          members.forEach(
              (group, to) -> inOrder(group, () -> carryOut(to, to.onMandate(it.mandate()))));
      case EpochEffect.HandedOver it ->
          inOrder(Epoch.CONTROL, () -> operate(to -> to.onHandedOver(it.group(), it.epoch())));
      case EpochEffect.Accuse it ->
          assertTrue(world.isLiar(it.proof().accused()), "no correct replica is accused");
      default ->
          throw new AssertionError(
              "no replica diverges or stops, but %s has %s".formatted(id, effect));
    }
  }

  private void persist(EpochCore core, EpochEffect.Persist write) {
    disk(write.id()).write(new PbftEffect.Persist(write.number(), write.records()));
    carryOut(core, core.onPersisted(write.id(), write.number()));
  }

  private Optional<Step> stepOf(EpochCore core, EpochEffect effect) {
    if (effect instanceof EpochEffect.Send it) {
      return stepOf(core, it);
    } else if (effect instanceof EpochEffect.Persist it) {
      if (it.id().equals(Succession.NEWS)) {
        return Optional.of(Step.LEDGER_WRITE);
      } else if (it.records().contains(DiskRecord.TOMBSTONE)) {
        return Optional.of(Step.TOMBSTONE);
      } else if (it.number() == 1
          && it.records().get(0).kind() == DiskRecord.Kind.SNAPSHOT
          && read(it.id()).isEmpty()) {
        return Optional.of(Step.FIRST_STATE);
      }
    }
    return effect instanceof EpochEffect.HandedOver
        ? Optional.of(Step.HANDED_OVER)
        : Optional.empty();
  }

  private Optional<Step> stepOf(EpochCore core, EpochEffect.Send send) {
    PbftMessage message = send.message();
    if (message instanceof Notice it) {
      return switch (it.kind()) {
        case OFFER -> Optional.of(Step.OFFER);
        case READY -> Optional.of(Step.READY);
        case LINK -> Optional.of(Step.LINK);
        case EPOCH -> Optional.empty();
      };
    } else if (message instanceof Request it && it.isSeal()) {
      return Optional.of(Step.SEAL);
    } else if (message instanceof SignedVote it
        && it.vote().phase() == Phase.CHECKPOINT
        && Certificate.of(it.vote(), List.of()).isFinal()) {
      return Optional.of(core instanceof Succession ? Step.DECISION : Step.FINAL_VOTE);
    }
    return message instanceof Fetch && !status().pendingGroups().isEmpty()
        ? Optional.of(Step.FETCH)
        : Optional.empty();
  }

  /** Runs an action after a delay, and after all earlier actions of the same queue. */
  private void inOrder(Object queue, Runnable action) {
    long now = world.events.now();
    long due = now + world.random.below(world.random.chance(2) ? 80 : 8);
    later(freeAtMillis.merge(queue, due, Math::max) - now, action);
  }

  private void later(long millis, Runnable action) {
    long present = life;
    world.events.after(
        millis,
        () -> {
          if (life == present && isUp()) {
            action.run();
          }
        });
  }

  @Override
  public String toString() {
    if (!isUp()) {
      return "%n%s is down".formatted(id);
    }
    SuccessionStatus status = status();
    return "%n%s: epoch %s, %s open calls, approvals %s, ready %s, pending %s, held %s, %s"
        .formatted(
            id,
            epoch(),
            openCalls.size(),
            status.approvals().keySet(),
            status.ready(),
            status.pendingGroups(),
            status.heldGroups(),
            groups.stream().flatMap(it -> statusOf(it).stream()).map(PbftStatus::own).toList());
  }
}
