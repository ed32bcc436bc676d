package dev.mesh.protocols.raft;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.simulation.EventQueue;
import dev.mesh.protocols.simulation.SeededRandom;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.LongSupplier;

/**
 * A client with a session. It sends each command again, usually to another peer, until it gets an
 * answer.
 */
final class SimulatedClient {
  /** The client's connection to the group. */
  interface Group {
    void propose(SimulatedClient from, Bytes command);
  }

  private record Pending(long command, Bytes padding, long nextTry) {}

  private final EventQueue events;
  private final SeededRandom draws;
  private final Oracle oracle;
  private final Group group;
  private final LongSupplier ids;
  private final int window;
  private final TreeMap<Long, Pending> pending = new TreeMap<>();
  private Optional<String> session = Optional.empty();
  private long lastSequence;
  private long nextOpen;

  /**
   * @param ids supplies command ids that are unique across all clients
   */
  SimulatedClient(
      EventQueue events, SeededRandom draws, Oracle oracle, Group group, LongSupplier ids) {
    this.events = events;
    this.draws = draws;
    this.oracle = oracle;
    this.group = group;
    this.ids = ids;
    this.window = 1 + draws.below(RaftSimulation.ANSWERS);
  }

  /** Sends a new command, or the last one again if it is due. Call this regularly. */
  void act() {
    if (session.isEmpty()) {
      openSession();
      return;
    }
    if (pending.size() < window) {
      Bytes padding = Bytes.wrap(new byte[draws.chance(5) ? 600 : draws.below(40)]);
      pending.put(++lastSequence, new Pending(ids.getAsLong(), padding, events.now()));
    }
    for (long sequence : List.copyOf(pending.keySet())) {
      send(sequence, pending.get(sequence));
    }
  }

  private void openSession() {
    if (nextOpen <= events.now()) {
      nextOpen = events.now() + timeout();
      group.propose(this, SimulatedCommand.open().toBytes());
    }
  }

  private void send(long sequence, Pending command) {
    if (command.nextTry() <= events.now()) {
      pending.put(
          sequence, new Pending(command.command(), command.padding(), events.now() + timeout()));
      SimulatedCommand sent =
          new SimulatedCommand(
              command.command(),
              session.orElseThrow(),
              sequence,
              pending.firstKey(),
              command.padding());
      group.propose(this, sent.toBytes());
    }
  }

  private long timeout() {
    return draws.between(20, 300);
  }

  void answered(SimulatedCommand.Answer answer) {
    if (answer instanceof SimulatedCommand.Answer.Opened it) {
      if (session.isEmpty()) {
        session = Optional.of(it.session());
        lastSequence = 0;
      }
    } else if (answer instanceof SimulatedCommand.Answer.Executed it) {
      Pending done = isMine(it.session()) ? pending.remove(it.sequence()) : null;
      if (done != null) {
        oracle.acknowledged(done.command(), it.index());
      }
    } else if (answer instanceof SimulatedCommand.Answer.Expired it && isMine(it.session())) {
      oracle.sessionExpired();
      session = Optional.empty();
      pending.clear();
    }
  }

  private boolean isMine(String of) {
    return session.equals(Optional.of(of));
  }
}
