package dev.mesh.protocols.pbft;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.message.Certificate;
import dev.mesh.protocols.pbft.message.CertifiedBatch;
import dev.mesh.protocols.pbft.message.Chunk;
import dev.mesh.protocols.pbft.message.Lane;
import dev.mesh.protocols.pbft.message.Limits;
import dev.mesh.protocols.pbft.message.NewView;
import dev.mesh.protocols.pbft.message.PbftCodec;
import dev.mesh.protocols.pbft.message.PbftMessage;
import dev.mesh.protocols.pbft.message.Phase;
import dev.mesh.protocols.pbft.message.PrePrepare;
import dev.mesh.protocols.pbft.message.RecoveryAnswer;
import dev.mesh.protocols.pbft.message.ReplicaSet;
import dev.mesh.protocols.pbft.message.Reply;
import dev.mesh.protocols.pbft.message.Request;
import dev.mesh.protocols.pbft.message.RequestBatch;
import dev.mesh.protocols.pbft.message.Signatures;
import dev.mesh.protocols.pbft.message.SignedVote;
import dev.mesh.protocols.pbft.message.StatusReport;
import dev.mesh.protocols.pbft.message.ViewChange;
import dev.mesh.protocols.pbft.message.Vote;
import dev.mesh.protocols.simulation.EventQueue;
import dev.mesh.protocols.simulation.SeededRandom;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A Byzantine replica. It runs a correct core, decides what that core hears, and replaces the
 * core's outgoing messages as it likes. The attacker can sign only with the keys of liars.
 */
abstract class Attacker {
  /** The group that an attacker is part of, with its network. */
  interface World {
    ReplicaSet group();

    SeededRandom random();

    EventQueue events();

    /** Divides the participants into the two halves that attackers treat differently. */
    boolean isOnLeft(PeerId participant);

    /** Returns the keys of all liars among the replicas. */
    List<Signatures> liarKeys();

    /** Sends bytes that need not pass the receiver's checks. */
    void sendUnchecked(PeerId from, PeerId to, Bytes bytes);
  }

  World world;
  Signatures keys;

  /** Gets each message that the correct core wants to send. */
  abstract void intercept(PeerId to, PbftMessage message);

  boolean hears(PeerId from, PbftMessage message) {
    return true;
  }

  final void send(PeerId to, PbftMessage message) {
    world.sendUnchecked(keys.self(), to, PbftCodec.encode(message));
  }

  final SignedVote sign(Vote vote) {
    return vote.sign(world.group().groupId(), keys);
  }

  /** Never sends anything. */
  static final class Silent extends Attacker {
    @Override
    void intercept(PeerId to, PbftMessage message) {}
  }

  /** Sends nothing to half of the other participants, and ignores the requests of one client. */
  static final class Selective extends Attacker {
    @Override
    boolean hears(PeerId from, PbftMessage message) {
      return !(message instanceof Request it
          && it.lane().client().equals(PbftSimulation.CLIENTS.get(0)));
    }

    @Override
    void intercept(PeerId to, PbftMessage message) {
      if (world.isOnLeft(to)) {
        send(to, message);
      }
    }
  }

  /** Delays everything by up to a time-out (the slow primary of Amir et al., Prime, 2008). */
  static final class Slow extends Attacker {
    @Override
    void intercept(PeerId to, PbftMessage message) {
      world
          .events()
          .after(
              world.random().below(Pbft.TIMEOUT_TICKS * PbftSimulation.TICK_MILLIS),
              () -> send(to, message));
    }
  }

  /**
   * Tells half of the others that each batch is the null request, and lies to clients. All
   * equivocators collude.
   */
  static final class Equivocator extends Attacker {
    @Override
    void intercept(PeerId to, PbftMessage message) {
      if (message instanceof Reply it) {
        send(to, new Reply(it.view() + 1000, it.lane(), it.number(), Bytes.utf8("a lie")));
      } else if (message instanceof PrePrepare it && world.isOnLeft(to)) {
        send(to, new PrePrepare(forNull(it.vote()), RequestBatch.NULL));
        send(to, forNull(it.vote().inPhase(Phase.PREPARE)));
        send(to, forNull(it.vote().inPhase(Phase.COMMIT)));
      } else if (message instanceof SignedVote it && world.isOnLeft(to)) {
        send(to, forNull(it.vote()));
      } else {
        send(to, message);
      }
    }

    private SignedVote forNull(Vote vote) {
      return sign(new Vote(vote.phase(), vote.view(), vote.sequence(), RequestBatch.NULL.digest()));
    }
  }

  /**
   * Equivocates towards a single backup, after a vote for a later view in which this replica is the
   * primary again. The other backups see a correct primary.
   */
  static final class Concealer extends Attacker {
    @Override
    void intercept(PeerId to, PbftMessage message) {
      List<PeerId> replicas = world.group().replicas();
      if (message instanceof PrePrepare it && to.equals(replicas.get(replicas.size() - 1))) {
        send(to, forNull(it.vote().view() + replicas.size(), it));
        world.events().after(PbftSimulation.TICK_MILLIS / 2, () -> send(to, it));
        world
            .events()
            .after(PbftSimulation.TICK_MILLIS, () -> send(to, forNull(it.vote().view(), it)));
      } else {
        send(to, message);
      }
    }

    private SignedVote forNull(long view, PrePrepare real) {
      return sign(
          new Vote(Phase.PRE_PREPARE, view, real.vote().sequence(), RequestBatch.NULL.digest()));
    }
  }

  /**
   * Holds back the requests of the impatient client. Shortly before each time-out, it orders the
   * earliest request of each lane that a backup has asked for. It serves the other clients well.
   */
  static final class Starver extends Attacker {
    private static final int DELAY_MILLIS = (Pbft.TIMEOUT_TICKS - 3) * PbftSimulation.TICK_MILLIS;

    private final Map<Lane, TreeMap<Long, Request>> heldBack = new HashMap<>();
    private final Map<PeerId, Lane> askedFor = new TreeMap<>();
    private long nextReleaseMillis;

    @Override
    boolean hears(PeerId from, PbftMessage message) {
      if (world.events().now() >= nextReleaseMillis) {
        nextReleaseMillis = world.events().now() + DELAY_MILLIS;
        askedFor.values().stream().distinct().forEach(this::releaseEarliest);
      }
      if (from.equals(keys.self())
          || !(message instanceof Request it && it.lane().client().equals(ImpatientClient.ID))) {
        return true;
      }
      heldBack.computeIfAbsent(it.lane(), any -> new TreeMap<>()).put(it.number(), it);
      if (world.group().contains(from)) {
        askedFor.put(from, it.lane());
      }
      return false;
    }

    private void releaseEarliest(Lane lane) {
      if (!heldBack.get(lane).isEmpty()) {
        send(keys.self(), heldBack.get(lane).pollFirstEntry().getValue());
      }
    }

    @Override
    void intercept(PeerId to, PbftMessage message) {
      send(to, message);
    }
  }

  /**
   * Hides or invents prepared certificates, pads quorums, corrupts chunks, and lies about its
   * position.
   */
  static final class CertificateLiar extends Attacker {
    @Override
    void intercept(PeerId to, PbftMessage message) {
      Bytes group = world.group().groupId();
      switch (message) {
        case ViewChange it -> {
          List<Certificate> invented =
              it.prepared().stream().map(real -> invent(real, it.view() - 1)).toList();
          send(to, ViewChange.sign(group, keys, it.view(), it.stable(), invented));
          send(to, hidingAll(it.view()));
        }
        case NewView it -> {
          send(
              to,
              NewView.sign(
                  group,
                  keys,
                  it.view(),
                  Collections.nCopies(world.group().quorum(), hidingAll(it.view()))));
          send(to, it);
        }
        case PrePrepare it when it.vote().view() > 0 -> {
          Vote other =
              new Vote(
                  Phase.PRE_PREPARE,
                  it.vote().view(),
                  it.vote().sequence(),
                  RequestBatch.NULL.digest());
          send(to, new PrePrepare(sign(other), RequestBatch.NULL)); // whatever its NEW-VIEW says
        }
        case CertifiedBatch it ->
            send(to, new CertifiedBatch(invent(it.certificate(), 0), RequestBatch.NULL));
        case Chunk it -> send(to, new Chunk(it.digest(), Bytes.utf8("corrupt")));
        case RecoveryAnswer it -> {
          long lie = world.random().chance(50) ? 0 : 1_000_000;
          send(to, new RecoveryAnswer(it.nonce(), lie, lie));
        }
        case StatusReport it ->
            send(
                to,
                new StatusReport(
                    it.view(),
                    it.isActive(),
                    it.view() + 5,
                    it.stable(),
                    it.committed(),
                    1_000_000,
                    it.recovery()));
        default -> send(to, message);
      }
    }

    private ViewChange hidingAll(long view) {
      return ViewChange.sign(world.group().groupId(), keys, view, Certificate.START, List.of());
    }

    private Certificate invent(Certificate real, long view) {
      Vote vote = new Vote(real.vote().phase(), view, real.sequence(), RequestBatch.NULL.digest());
      return world.random().chance(50)
          ? new Certificate(vote, real.signatures())
          : Certificate.of(vote, List.of(sign(vote)));
    }
  }

  /**
   * Replays old messages: unchanged, with other views and sequence numbers, and from another group
   * with the same keys.
   */
  static final class Replayer extends Attacker {
    private final List<PbftMessage> heard = new ArrayList<>(List.of(Certificate.START));

    @Override
    boolean hears(PeerId from, PbftMessage message) {
      return heard.add(message);
    }

    @Override
    void intercept(PeerId to, PbftMessage message) {
      send(to, message);
      PbftMessage old = world.random().pick(heard);
      send(to, old);
      if (message instanceof SignedVote now && old instanceof SignedVote then) {
        Vote moved =
            new Vote(
                then.vote().phase(),
                now.vote().view(),
                now.vote().sequence(),
                then.vote().digest());
        send(to, new SignedVote(moved, then.signer(), then.signature()));
        send(to, moved.sign(Bytes.utf8("another group"), new TestKeys(then.signer())));
      }
    }
  }

  /**
   * One of two correct replicas with the same key, each of which talks to half of the others (Bano
   * et al., Twins, 2021).
   */
  static final class Twin extends Attacker {
    private final boolean isLeft;

    Twin(boolean isLeft) {
      this.isLeft = isLeft;
    }

    @Override
    boolean hears(PeerId from, PbftMessage message) {
      return world.isOnLeft(from) == isLeft;
    }

    @Override
    void intercept(PeerId to, PbftMessage message) {
      if (hears(to, message)) {
        send(to, message);
      }
    }
  }

  /**
   * Changes a view or a sequence number by one and signs again, or flips a bit (Winter et al.,
   * ByzzFuzz, 2023).
   */
  static final class Mutator extends Attacker {
    @Override
    void intercept(PeerId to, PbftMessage message) {
      if (world.random().chance(70)) {
        send(to, message);
      } else if (message instanceof PrePrepare it && world.random().chance(80)) {
        send(to, new PrePrepare(nearby(it.vote()), it.batch()));
      } else if (message instanceof SignedVote it && world.random().chance(80)) {
        send(to, nearby(it.vote()));
      } else if (message instanceof ViewChange it && world.random().chance(80)) {
        List<Certificate> some =
            it.prepared().stream().filter(any -> world.random().chance(70)).toList();
        send(
            to,
            ViewChange.sign(world.group().groupId(), keys, nearby(it.view()), it.stable(), some));
      } else {
        byte[] bytes = PbftCodec.encode(message).toArray();
        bytes[world.random().below(bytes.length)] ^= (byte) (1 << world.random().below(Byte.SIZE));
        world.sendUnchecked(keys.self(), to, Bytes.wrap(bytes));
      }
    }

    private SignedVote nearby(Vote vote) {
      return sign(
          new Vote(vote.phase(), nearby(vote.view()), nearby(vote.sequence()), vote.digest()));
    }

    private long nearby(long number) {
      return number + world.random().between(-1, 1);
    }
  }

  /** A correct replica that loses its disk again and again. All invariants hold for it, too. */
  record Amnesiac(SimulatedReplica replica) {
    void strike() {
      replica.loseDisk();
      replica.start();
    }
  }

  /**
   * A client that sends different requests under one number to individual replicas, reuses numbers,
   * and forges the requests of others (Clement et al., Aardvark, 2009).
   */
  record HostileClient(PbftSimulation world) {
    private static final TestKeys KEYS = new TestKeys(new PeerId("hostile"));

    void strike() {
      long number = world.events.now() / 200 + world.random.between(-2, 2);
      int lane = world.random.pick(List.of(-1, 0, 1, 2, Limits.LANES));
      for (PeerId replica : world.random.sample(world.group.replicas(), 2)) {
        Request request =
            Request.sign(world.group.groupId(), KEYS, lane, number, Bytes.utf8("for " + replica));
        world.invariants.onIssued(request);
        world.sendUnchecked(KEYS.self(), replica, PbftCodec.encode(request));
        Request forged =
            new Request(
                new Lane(PbftSimulation.CLIENTS.get(0), 0),
                Long.MAX_VALUE,
                request.command(),
                request.signature());
        world.sendUnchecked(KEYS.self(), replica, PbftCodec.encode(forged));
      }
    }
  }
}
