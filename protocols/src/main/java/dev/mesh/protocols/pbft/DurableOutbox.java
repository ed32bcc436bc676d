package dev.mesh.protocols.pbft;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.message.PbftMessage;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/**
 * Collects effects, and holds each message back until all earlier writes are on disk. So a
 * restarted replica never contradicts a message that it has sent.
 */
final class DurableOutbox {
  /**
   * The maximum number of messages that wait for the disk. Further messages are dropped, and {@link
   * Retransmission} sends them again later.
   */
  static final int MAX_HELD = 4096;

  private record Held(long write, Runnable action) {}

  private final Deque<Held> held = new ArrayDeque<>();
  private final List<DiskRecord> records = new ArrayList<>();
  private List<PbftEffect> effects = new ArrayList<>();
  private long written;
  private long persisted;

  void write(DiskRecord record) {
    if (records.isEmpty()) {
      written++;
    }
    records.add(record);
  }

  void send(PeerId to, PbftMessage message) {
    send(List.of(to), message);
  }

  void send(List<PeerId> to, PbftMessage message) {
    if (!isFull()) {
      whenDurable(() -> add(new PbftEffect.Send(to, message)));
    }
  }

  /** Runs an action at the end of the step in which all earlier writes are on disk. */
  void whenDurable(Runnable action) {
    held.add(new Held(written, action));
  }

  /** Adds an effect that does not depend on this replica's disk. */
  void add(PbftEffect effect) {
    effects.add(effect);
  }

  void onPersisted(long number) {
    persisted = Math.max(persisted, number);
  }

  /** Runs the actions whose writes are on disk. */
  void release() {
    while (!held.isEmpty() && held.peek().write() <= persisted) {
      held.remove().action().run();
    }
  }

  List<PbftEffect> drain() {
    release();
    if (!records.isEmpty()) {
      effects.add(new PbftEffect.Persist(written, List.copyOf(records)));
      records.clear();
    }
    List<PbftEffect> all = effects;
    effects = new ArrayList<>();
    return all;
  }

  boolean isFull() {
    return held.size() >= MAX_HELD;
  }
}
