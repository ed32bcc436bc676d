package dev.mesh.protocols.pbft;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.EpochSimulation.Frame;
import dev.mesh.protocols.pbft.EpochSimulation.Plot;
import dev.mesh.protocols.pbft.EpochSimulation.Situation;
import dev.mesh.protocols.pbft.epoch.Chain;
import dev.mesh.protocols.pbft.epoch.Change;
import dev.mesh.protocols.pbft.epoch.Epoch;
import dev.mesh.protocols.pbft.epoch.Link;
import dev.mesh.protocols.pbft.epoch.Roster;
import dev.mesh.protocols.pbft.epoch.Succession;
import dev.mesh.protocols.pbft.message.Certificate;
import dev.mesh.protocols.pbft.message.InvalidMessageException;
import dev.mesh.protocols.pbft.message.Notice;
import dev.mesh.protocols.pbft.message.PbftCodec;
import dev.mesh.protocols.pbft.message.PbftMessage;
import dev.mesh.protocols.pbft.message.Phase;
import dev.mesh.protocols.pbft.message.PrePrepare;
import dev.mesh.protocols.pbft.message.ReplicaSet;
import dev.mesh.protocols.pbft.message.Reply;
import dev.mesh.protocols.pbft.message.Request;
import dev.mesh.protocols.pbft.message.Signatures;
import dev.mesh.protocols.pbft.message.Vote;
import dev.mesh.protocols.simulation.EventQueue;
import dev.mesh.protocols.simulation.SeededRandom;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The replicas that lie in every group and epoch, and a thief of all retired keys. The thief leaves
 * stale participants alone, because no protocol can protect them from a retired quorum.
 */
final class EpochAttackers {
  private static final List<Supplier<Attacker>> KINDS =
      List.of(
          Attacker.Silent::new,
          Attacker.Selective::new,
          Attacker.Slow::new,
          Attacker.Equivocator::new,
          Attacker.CertificateLiar::new,
          Attacker.Replayer::new,
          Attacker.Mutator::new,
          Attacker.Concealer::new,
          SealCensor::new);

  /** The lies that all liars of a group tell together. */
  private static final List<Supplier<Attacker>> COLLUSIONS =
      List.of(Accomplice::new, Accomplice::new, SealCensor::new);

  /** Serves clients well, but never orders a seal. */
  private static final class SealCensor extends Attacker {
    @Override
    void intercept(PeerId to, PbftMessage message) {
      if (!(message instanceof PrePrepare it
          && it.batch().requests().stream().anyMatch(Request::isSeal))) {
        send(to, message);
      }
    }
  }

  /** The liars' common view of the messages under one id. */
  private final class Channel implements Attacker.World {
    final Map<PeerId, Attacker> attackers = new TreeMap<>();

    /** The liars that have proposed a batch, and those that have proposed a seal. */
    final Set<PeerId> primaries = new TreeSet<>();

    final Set<PeerId> sealers = new TreeSet<>();
    private final ReplicaSet group;
    private final boolean isCollusion;
    private final Supplier<Attacker> firstKind;
    private final List<PeerId> left;

    Channel(Bytes id) {
      group = replicasOf(id);
      isCollusion = liarKeys().size() > 1 && world.random.chance(50);
      firstKind = world.random.pick(isCollusion ? COLLUSIONS : KINDS);
      left = world.random.sample(group.replicas(), group.quorum() - 1);
    }

    Attacker draw(PeerId liar) {
      Supplier<Attacker> kind =
          isCollusion || attackers.isEmpty() ? firstKind : world.random.pick(KINDS);
      Attacker attacker = kind.get();
      attacker.world = this;
      attacker.keys = liars.get(liar);
      world.noteIf(isCollusion, Plot.COLLUSION);
      world.noteIf(!kind.equals(firstKind), Plot.DIFFERENT_LIES);
      return attacker;
    }

    @Override
    public ReplicaSet group() {
      return group;
    }

    @Override
    public List<Signatures> liarKeys() {
      return group.replicas().stream()
          .filter(liars::containsKey)
          .<Signatures>map(liars::get)
          .toList();
    }

    @Override
    public SeededRandom random() {
      return world.random;
    }

    @Override
    public EventQueue events() {
      return world.events;
    }

    @Override
    public boolean isOnLeft(PeerId participant) {
      return left.contains(participant);
    }

    @Override
    public void sendUnchecked(PeerId from, PeerId to, Bytes bytes) {
      try {
        List<Bytes> keys = List.of(liars.get(from).key());
        world.network.send(
            from, to, new Frame(group.groupId(), keys, PbftCodec.decode(bytes), false));
      } catch (InvalidMessageException e) {
        // the receiver drops it
      }
    }
  }

  private final EpochSimulation world;
  private final Map<PeerId, EpochKeys> liars = new TreeMap<>();
  private final Map<Bytes, Channel> channels = new HashMap<>();

  /** The latest genuine checkpoint of each group and epoch that a liar has heard of. */
  private final Map<Bytes, Certificate> checkpoints = new LinkedHashMap<>();

  EpochAttackers(EpochSimulation world) {
    this.world = world;
  }

  /** Lets a replica of a list lie from now on. A liar keeps its key in all later lists. */
  void enlist(PeerId name, Roster list) {
    liars.put(name, new EpochKeys(name, list.keyOf(name).orElseThrow(), list));
  }

  boolean isLiar(PeerId name) {
    return liars.containsKey(name);
  }

  List<PeerId> liarsIn(Roster list) {
    return list.replicas().stream().filter(this::isLiar).toList();
  }

  void intercept(PeerId liar, Bytes id, PeerId to, PbftMessage message) {
    Channel channel = channels.computeIfAbsent(id, Channel::new);
    if (message instanceof PrePrepare it) {
      notePrimary(channel, liar, it);
    }
    if (world.invariants.epochs().stream().noneMatch(it -> it.roster().names().contains(liar))) {
      // A change waits for its newcomers, so a liar is honest until it is listed.
      channel.sendUnchecked(liar, to, PbftCodec.encode(message));
    } else {
      channel.attackers.computeIfAbsent(liar, channel::draw).intercept(to, message);
    }
  }

  private void notePrimary(Channel channel, PeerId liar, PrePrepare proposal) {
    if (proposal.batch().requests().stream().anyMatch(Request::isSeal)) {
      channel.sealers.add(liar);
      world.note(Situation.LYING_PRIMARY_AT_SEAL);
      world.noteIf(channel.sealers.size() > 1, Plot.TWO_LYING_PRIMARIES_AT_SEAL);
    }
    if (channel.group().equals(world.latest().replicaSet(Epoch.CONTROL))) {
      channel.primaries.add(liar);
      world.note(Situation.LYING_PRIMARY_AT_APPROVAL);
      world.noteIf(channel.primaries.size() > 1, Plot.TWO_LYING_PRIMARIES_AT_APPROVAL);
    }
  }

  boolean hears(PeerId liar, PeerId from, Frame frame) {
    if (frame.message() instanceof Certificate it) {
      checkpoints.put(frame.id(), it);
    }
    Channel channel = channels.get(frame.id());
    return channel == null
        || !channel.attackers.containsKey(liar)
        || channel.attackers.get(liar).hears(from, frame.message());
  }

  private ReplicaSet replicasOf(Bytes id) {
    return world.invariants.epochs().stream()
        .flatMap(epoch ->
            Stream.concat(Stream.of(Epoch.CONTROL), world.groups.stream()).map(epoch::replicaSet))
        .filter(it -> it.groupId().equals(id))
        .findAny()
        .orElseGet(() -> new ReplicaSet(id, world.latest().roster().replicas()));
  }

  private static EpochKeys keysIn(Epoch epoch, PeerId name) {
    return new EpochKeys(name, epoch.roster().keyOf(name).orElseThrow(), epoch.roster());
  }

  /** Sends a link that only liars have signed, and a seal with a proof of something else. */
  void forge(EpochPeer liar) {
    Epoch epoch = liar.chain().current();
    EpochKeys keys = liars.get(liar.self());
    List<EpochKeys> listed = liarsIn(epoch.roster()).stream().map(liars::get).toList();
    Link forged = forgeLink(epoch, listed.isEmpty() ? List.of(keys) : listed);
    List<Certificate> proofs = new ArrayList<>(checkpoints.values());
    proofs.add(forged.certificate());
    liar.chain().links().forEach(it -> proofs.add(it.certificate()));
    Bytes id = epoch.replicaSet(world.random.pick(world.groups)).groupId();
    Request seal = Request.seal(id, keys, world.random.pick(proofs));
    for (EpochPeer victim : world.running()) {
      inject(keys, victim, id, seal);
      inject(keys, victim, Succession.NEWS, noticeOf(forged));
      // A peer that lags would take the certificate, if it came with the change that was decided.
      liar.chain().links().stream()
          .filter(it -> it.change().epoch() == victim.epoch() + 1)
          .map(it -> new Link(rivalChange(it.change().epoch()), it.certificate()))
          .forEach(it -> inject(keys, victim, Succession.NEWS, noticeOf(it)));
    }
    world.note(Situation.FORGED_SEAL_AND_LINK);
  }

  /** Answers a request, makes a call, and signs other successors, all with retired keys. */
  void useRetiredKeys(EpochPeer victim, Bytes id, Request request) {
    Epoch current = world.latest();
    if (current.number() == 0
        || world.groups.stream().noneMatch(it -> current.replicaSet(it).groupId().equals(id))) {
      return;
    }
    Epoch former = world.invariants.epochs().get(world.random.below((int) current.number()));
    List<EpochKeys> retired =
        former.roster().entries().stream()
            .filter(it -> !current.roster().entries().contains(it))
            .map(it -> keysIn(former, it.name()))
            .toList();
    Bytes lie = new BinaryWriter(Long.BYTES).i64(-1).done();
    for (EpochKeys keys : retired) {
      inject(keys, victim, id, new Reply(0, request.lane(), request.number(), lie));
      inject(keys, victim, id, Request.sign(id, keys, 0, Long.MAX_VALUE, lie));
    }
    List<EpochKeys> quorum =
        retired.stream()
            .filter(it -> former.roster().replicas().contains(it.self()))
            .limit(former.roster().quorum())
            .toList();
    if (quorum.size() == former.roster().quorum()) {
      world.note(Situation.QUORUM_OF_RETIRED_KEYS);
      inject(quorum.get(0), victim, Succession.NEWS, noticeOf(forgeLink(former, quorum)));
      inject(quorum.get(0), victim, Succession.NEWS, noticeOf(forgeLink(current, quorum)));
    }
  }

  /** Signs the highest request number with a leaked key, to lock out the name's next key. */
  void useUpNumbers(PeerId name) {
    EpochKeys keys = keysIn(world.latest(), name);
    for (String group : world.groups) {
      Bytes id = world.latest().replicaSet(group).groupId();
      Request last = Request.sign(id, keys, 0, Long.MAX_VALUE, ClientTable.BARRIER);
      world.running().forEach(victim -> inject(keys, victim, id, last));
    }
  }

  private Change rivalChange(long epoch) {
    return new Change(epoch, world.invariants.epochs().get(0).roster(), new TreeSet<>());
  }

  private Link forgeLink(Epoch epoch, List<EpochKeys> signers) {
    Change change = rivalChange(epoch.number() + 1);
    Bytes finalState = new BinaryWriter(512).i32(-1).append(change.toBytes()).done();
    Vote vote =
        new Vote(
            Phase.CHECKPOINT,
            Certificate.FINAL,
            1,
            StableCheckpoint.digestOf(finalState, PbftSimulation.LIMITS));
    Bytes id = epoch.replicaSet(Epoch.CONTROL).groupId();
    Link link =
        new Link(
            change, Certificate.of(vote, signers.stream().map(it -> vote.sign(id, it)).toList()));
    if (signers.size() == epoch.roster().quorum()
        && signers.get(0).roster().equals(epoch.roster())) {
      assertTrue(
          Chain.from(epoch).extend(link, PbftSimulation.LIMITS, EpochKeys::of).isPresent(),
          "the forgery has the form of a true link");
    }
    return link;
  }

  private static Notice noticeOf(Link link) {
    BinaryWriter out = new BinaryWriter(1024);
    link.writeTo(out);
    return new Notice(Notice.Kind.LINK, out.done());
  }

  @Override
  public String toString() {
    return "liars " + liars.keySet();
  }

  /** Delivers ahead of all honest messages, unless the victim has just forgotten its epoch. */
  private void inject(EpochKeys sender, EpochPeer victim, Bytes id, PbftMessage message) {
    long epoch = victim.epoch();
    world.events.after(
        0,
        () -> {
          if (victim.epoch() >= epoch) {
            victim.receive(sender.self(), new Frame(id, List.of(sender.key()), message, false));
          }
        });
  }
}
