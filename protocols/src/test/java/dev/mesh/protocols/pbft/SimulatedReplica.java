package dev.mesh.protocols.pbft;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.message.Certificate;
import dev.mesh.protocols.pbft.message.Lane;
import dev.mesh.protocols.pbft.message.PbftMessage;
import dev.mesh.protocols.pbft.message.Reply;
import dev.mesh.protocols.pbft.message.RequestBatch;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * A replica's core with a slow disk and a clock. An {@link Attacker} may decide what the replica
 * sends.
 */
final class SimulatedReplica {
  final PeerId id;
  final Optional<Attacker> attacker;
  private final PbftSimulation world;
  private final RecordDisk disk = new RecordDisk();
  private boolean hasLostDisk;

  /**
   * The high watermark when this replica last lost its disk. The replica may have voted up to this
   * sequence number.
   */
  private long forgottenWatermark;

  private long highWatermark;
  private long diskFreeAtMillis;

  /** Null while the replica is down. */
  private Pbft core;

  SimulatedReplica(PbftSimulation world, PeerId id, Optional<Attacker> attacker) {
    this.world = world;
    this.id = id;
    this.attacker = attacker;
  }

  void start() {
    if (core == null) {
      core = new Pbft(world.group, PbftSimulation.LIMITS, new TestKeys(id), new WatchedService());
      OptionalLong nonce =
          hasLostDisk
              ? OptionalLong.of(world.random.below(Integer.MAX_VALUE))
              : OptionalLong.empty();
      carryOut(core.start(disk.records, nonce));
      tickLater();
    }
  }

  /** Loses the memory and all writes that are not synced. */
  void crash() {
    core = null;
  }

  void loseDisk() {
    crash();
    disk.records.clear();
    hasLostDisk = true;
    forgottenWatermark = highWatermark;
  }

  PbftState state() {
    return core.state;
  }

  /**
   * Advances the clock until the replica wants the next view. Messages sent in the meantime are
   * lost.
   */
  void skipTimeOut() {
    for (int tick = 0;
        core != null && tick < 8 * Pbft.TIMEOUT_TICKS && state().wantedView == state().view;
        tick++) {
      carryOut(core.onTick().stream().filter(it -> !(it instanceof PbftEffect.Send)).toList());
    }
  }

  private void tickLater() {
    unlessCrashed(
        PbftSimulation.TICK_MILLIS + world.random.below(5),
        () -> {
          carryOut(core.onTick());
          tickLater();
        });
  }

  private void unlessCrashed(long afterMillis, Runnable action) {
    Pbft present = core;
    world.events.after(
        afterMillis,
        () -> {
          if (core == present) {
            action.run();
          }
        });
  }

  void receive(PeerId from, PbftMessage message) {
    if (core != null && attacker.map(it -> it.hears(from, message)).orElse(true)) {
      carryOut(core.onMessages(from, List.of(message)));
    }
  }

  private void carryOut(List<PbftEffect> effects) {
    for (PbftEffect effect : effects) {
      if (effect instanceof PbftEffect.Send it) {
        send(it);
      } else if (effect instanceof PbftEffect.Persist it) {
        persist(it);
      } else if (effect instanceof PbftEffect.Accuse it) {
        assertTrue(it.proof().isProven(new TestKeys(id)), "an accusation has a proof");
        assertTrue(world.liars.contains(it.proof().accused()), "no correct replica is accused");
      }
    }
    Invariants.checkBounds(core.state, disk);
    if (state().mayVote) {
      assertTrue(
          state().lowWatermark() >= forgottenWatermark,
          "a replica votes only above all that it has forgotten");
      highWatermark =
          Math.max(highWatermark, state().lowWatermark() + PbftSimulation.LIMITS.window());
    }
  }

  private void send(PbftEffect.Send send) {
    if (attacker.isPresent()) {
      send.to().forEach(to -> attacker.get().intercept(to, send.message()));
    } else {
      world.invariants.onSent(id, send.message());
      world.sendHonestly(id, send);
    }
  }

  private void persist(PbftEffect.Persist write) {
    diskFreeAtMillis = Math.max(diskFreeAtMillis, world.events.now() + world.random.below(10));
    unlessCrashed(
        diskFreeAtMillis - world.events.now(),
        () -> {
          disk.write(write);
          carryOut(core.onPersisted(write.number()));
        });
  }

  private final class WatchedService implements OrderedService {
    private final ClientTable table = new ClientTable(new ChainMachine());

    @Override
    public List<Reply> deliver(long sequence, RequestBatch batch, Certificate certificate) {
      List<Reply> replies = table.deliver(sequence, batch, certificate);
      if (attacker.isEmpty()) {
        world.invariants.onDelivered(sequence, batch, replies);
      }
      return replies;
    }

    @Override
    public Optional<Reply> lastReply(Lane lane) {
      return table.lastReply(lane);
    }

    @Override
    public Bytes snapshot() {
      return table.snapshot();
    }

    @Override
    public void restore(Bytes snapshot) {
      table.restore(snapshot);
    }
  }
}
