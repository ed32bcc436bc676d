package dev.mesh.protocols.pbft;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.EpochSimulation.Faults;
import dev.mesh.protocols.pbft.EpochSimulation.Situation;
import dev.mesh.protocols.pbft.epoch.Change;
import dev.mesh.protocols.pbft.epoch.ChangeRefusedException;
import dev.mesh.protocols.pbft.epoch.Epoch;
import dev.mesh.protocols.pbft.epoch.Roster;
import dev.mesh.protocols.pbft.epoch.Succession;
import dev.mesh.protocols.pbft.epoch.SuccessionStatus;
import dev.mesh.protocols.simulation.SeededRandom;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The operators of all peers. They draw two competing lists, and approve and withdraw at random
 * until they agree. They erase a key or stop a peer as soon as its status allows that.
 */
final class EpochOperators {
  /** The differences between a list and its successor. */
  enum Edit {
    ROTATE_ONE,
    ROTATE_ALL,
    REPLACE_ONE,
    REPLACE_ALL,
    GROW,
    SHRINK,
    REPLACE_CLIENT,
    REPLACE_LOST_KEY
  }

  private record Draft(Edit edit, Roster list) {}

  private final EpochSimulation world;
  private final SeededRandom random;
  private final List<Draft> drafts = new ArrayList<>();

  /** The number of the epoch for which each later key was made. */
  private final Map<Bytes, Long> madeFor = new HashMap<>();

  private long target;
  private long agreeAtMillis;
  private boolean hasGrown;

  EpochOperators(EpochSimulation world) {
    this.world = world;
    this.random = world.random;
  }

  static Roster.Entry entry(PeerId name, boolean isReplica, int serial) {
    return new Roster.Entry(
        name,
        isReplica ? Optional.of(name + ":1") : Optional.empty(),
        Bytes.utf8(name + "-key" + serial));
  }

  void beginChange() {
    target = world.latest().number() + 1;
    agreeAtMillis = world.events.now() + (random.chance(50) ? random.below(1_500) : 0);
    drafts.clear();
    drafts.add(draw());
    if (agreeAtMillis > world.events.now()) {
      drafts.add(draw());
    }
  }

  boolean isDecided() {
    return world.latest().number() >= target;
  }

  void endChange() {
    Draft winner =
        drafts.stream()
            .filter(it -> it.list().equals(world.latest().roster()))
            .findFirst()
            .orElseThrow();
    world.note(winner.edit());
    world.noteIf(!winner.equals(drafts.get(0)), Situation.RIVAL_LIST_WINS);
    world.noteIf(hasGrown && winner.edit() == Edit.SHRINK, Situation.FOUR_TO_SEVEN_AND_BACK);
    hasGrown |= winner.edit() == Edit.GROW;
  }

  private Draft draw() {
    Roster current = world.latest().roster();
    Map<PeerId, Roster.Entry> next = new TreeMap<>();
    current.entries().forEach(it -> next.put(it.name(), it));
    List<PeerId> replicas = current.replicas();
    List<PeerId> keyless =
        replicas.stream().filter(it -> world.peer(it).signatures(current).isEmpty()).toList();
    // A change waits for each new key, so a liar or a deaf replica could block it.
    List<PeerId> rotatable =
        replicas.stream().filter(it -> !world.isLiar(it) && !world.isDeaf(it)).toList();
    Edit edit = keyless.isEmpty() ? drawEdit(replicas.size()) : Edit.REPLACE_LOST_KEY;
    switch (edit) {
      case ROTATE_ONE -> addKey(next, random.pick(rotatable), true);
      case ROTATE_ALL -> {
        rotatable.forEach(it -> addKey(next, it, true));
        addKey(next, EpochSimulation.SLEEPER, false);
      }
      case REPLACE_ONE -> replace(next, random.sample(replicas, 1), 1);
      case REPLACE_ALL -> replace(next, replicas, hasAllLiars() ? replicas.size() : 4);
      case GROW -> replace(next, List.of(), 3);
      case SHRINK -> replace(next, threeLeavers(current), 0);
      case REPLACE_CLIENT -> {
        next.keySet().removeIf(it -> !replicas.contains(it) && !it.equals(EpochSimulation.SLEEPER));
        addKey(next, newcomer("c"), false);
      }
      case REPLACE_LOST_KEY -> keyless.forEach(it -> addKey(next, it, true));
    }
    Roster list = new Roster(List.copyOf(next.values()));
    if (hasAllLiars()) {
      int room = list.replicas().size() / 3 - world.attackers.liarsIn(list).size();
      list.replicas().stream()
          .filter(it -> !replicas.contains(it))
          .limit(room)
          .forEach(it -> world.attackers.enlist(it, list));
    }
    return new Draft(edit, list);
  }

  private boolean hasAllLiars() {
    return world.faults == Faults.ALL_LIARS;
  }

  /** Draws three replicas. They include enough liars that at most f stay. */
  private List<PeerId> threeLeavers(Roster current) {
    List<PeerId> replicas = current.replicas();
    if (!hasAllLiars()) {
      return random.sample(replicas, 3);
    }
    List<PeerId> liars = world.attackers.liarsIn(current);
    List<PeerId> expelled = random.sample(liars, Math.min(liars.size(), random.chance(50) ? 1 : 3));
    return Stream.concat(expelled.stream(), random.sample(replicas, 3).stream())
        .distinct()
        .limit(3)
        .toList();
  }

  private Edit drawEdit(int size) {
    if (hasAllLiars() && size < 10 && random.chance(size == 4 ? 70 : 15)) {
      return Edit.GROW;
    } else if (random.chance(size == 4 ? 20 : hasAllLiars() && size == 7 ? 35 : 60)) {
      return size == 4 ? Edit.GROW : Edit.SHRINK;
    }
    return random.pick(
        List.of(
            Edit.ROTATE_ONE,
            Edit.ROTATE_ALL,
            Edit.REPLACE_ONE,
            Edit.REPLACE_ALL,
            Edit.REPLACE_CLIENT));
  }

  private void replace(Map<PeerId, Roster.Entry> list, List<PeerId> leavers, int newcomers) {
    leavers.forEach(list::remove);
    for (int i = 0; i < newcomers; i++) {
      addKey(
          list,
          newcomer(random.chance(30) ? "a" : "s"),
          true); // "a" sorts first, and becomes the primary
    }
  }

  private PeerId newcomer(String prefix) {
    EpochPeer peer = world.addPeer(new PeerId(prefix + (madeFor.size() + 1)));
    peer.isInService = false;
    world.events.after(
        random.below(600),
        () -> {
          peer.isInService = true;
          peer.start();
        });
    return peer.self();
  }

  private void addKey(Map<PeerId, Roster.Entry> list, PeerId name, boolean isReplica) {
    Roster.Entry entry = entry(name, isReplica, madeFor.size() + 1);
    madeFor.put(entry.key(), target);
    world.peer(name).keys.add(entry.key());
    list.put(name, entry);
  }

  void attend(EpochPeer peer) {
    SuccessionStatus status = peer.status();
    world.noteIf(!status.heldGroups().isEmpty(), Situation.GROUP_HELD_BY_APPROVAL);
    world.noteIf(
        status.approvals().values().stream().map(Change::roster).distinct().count() > 1,
        Situation.COMPETING_LISTS);
    Roster list = status.epoch().roster();
    if (status.pendingGroups().isEmpty()) {
      peer.keys.removeIf(key ->
          madeFor.getOrDefault(key, 0L) <= peer.epoch()
              && !list.keyOf(peer.self()).equals(Optional.of(key)));
    }
    if (isUnwanted(peer)) {
      peer.isInService = false;
      peer.crash();
    } else if (!isDecided()
        && peer.epoch() == target - 1
        && list.replicas().contains(peer.self())
        && peer.signatures(list).isPresent()) {
      takeStance(peer, status);
    }
  }

  /** Returns whether a peer has retired, or is in neither of the last two lists nor in a draft. */
  private boolean isUnwanted(EpochPeer peer) {
    Stream<Roster> recent =
        world.invariants.epochs().stream()
            .filter(it -> it.number() >= world.latest().number() - (peer.keys.isEmpty() ? 0 : 1))
            .map(Epoch::roster);
    Stream<Roster> drafted = isDecided() ? Stream.empty() : drafts.stream().map(Draft::list);
    return Stream.concat(recent, drafted).noneMatch(it -> it.keyOf(peer.self()).isPresent());
  }

  private void takeStance(EpochPeer peer, SuccessionStatus status) {
    // A replica without its disk does not know its former approvals.
    if (status.isOwnOrdered() && (status.own().isPresent() || !peer.hasLostDisk())) {
      world.invariants.onConfirmed(peer.self(), status.own().map(Change::roster));
    }
    if (!random.chance(25)) {
      return;
    }
    if (hasAllLiars() && world.isLiar(peer.self())) {
      approve(peer, drafts.get(drafts.size() - 1).list()); // the rival list, if there is one
    } else if (world.events.now() >= agreeAtMillis) {
      approve(peer, drafts.get(0).list());
    } else if (status.own().isPresent() && random.chance(30)) {
      world.note(Situation.WITHDRAWAL);
      peer.operate(Succession::withdraw);
    } else {
      approve(peer, random.pick(drafts).list());
    }
  }

  private void approve(EpochPeer peer, Roster list) {
    try {
      peer.operate(it -> it.approve(list));
      world.invariants.onApproved(peer.self(), list);
    } catch (ChangeRefusedException e) {
      boolean isEarly = e.reason() == ChangeRefusedException.Reason.UNFINISHED;
      assertTrue(isEarly || e.reason() == ChangeRefusedException.Reason.NO_QUORUM, e.getMessage());
      world.noteIf(isEarly, Situation.APPROVAL_DURING_HAND_OVER);
    }
  }
}
