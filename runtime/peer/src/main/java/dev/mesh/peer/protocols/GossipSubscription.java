package dev.mesh.peer.protocols;

import dev.mesh.callbacks.Lane;
import dev.mesh.gossip.MeshGossip;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.gossip.AppEntry;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Calls a listener with changes, one at a time and never on the gossip actor's thread. While the
 * listener is busy, only the latest change of each key waits. At most {@value #MAX_WAITING} keys
 * wait; beyond this, the oldest is dropped.
 */
final class GossipSubscription implements MeshGossip.Subscription {
  static final int MAX_WAITING = 10_000;

  private static final Logger LOG = LoggerFactory.getLogger(GossipSubscription.class);

  private final String prefix;
  private final MeshGossip.Listener listener;
  private final Consumer<GossipSubscription> onClose;
  private final Map<String, AppEntry> waiting = new LinkedHashMap<>();
  private final Lane lane = Lane.serial();
  private boolean running;
  private boolean closed;

  GossipSubscription(
      String prefix, MeshGossip.Listener listener, Consumer<GossipSubscription> onClose) {
    this.prefix = prefix;
    this.listener = listener;
    this.onClose = onClose;
  }

  synchronized void offer(AppEntry entry) {
    if (closed || !entry.key().startsWith(prefix)) {
      return;
    }
    if (waiting.size() >= MAX_WAITING && !waiting.containsKey(entry.key())) {
      Iterator<String> oldest = waiting.keySet().iterator();
      LOG.warn(
          "The listener to '{}' is too slow; it misses a change of '{}'", prefix, oldest.next());
      oldest.remove();
    }
    waiting.put(entry.key(), entry);
    if (!running) {
      running = true;
      lane.execute(this::deliver);
    }
  }

  private void deliver() {
    for (Optional<AppEntry> next = next(); next.isPresent(); next = next()) {
      AppEntry entry = next.get();
      try {
        listener.changed(entry.key(), entry.value().map(Bytes::toArray));
      } catch (RuntimeException e) {
        LOG.error("The listener to '{}' failed on a change of '{}'", prefix, entry.key(), e);
      }
    }
  }

  private synchronized Optional<AppEntry> next() {
    Iterator<AppEntry> entries = waiting.values().iterator();
    if (closed || !entries.hasNext()) {
      running = false;
      return Optional.empty();
    }
    AppEntry next = entries.next();
    entries.remove();
    return Optional.of(next);
  }

  @Override
  public void close() {
    synchronized (this) {
      closed = true;
      waiting.clear();
    }
    onClose.accept(this);
  }
}
