package dev.mesh.groups;

import dev.mesh.groups.link.EventLoop;
import dev.mesh.groups.link.LinkMessage;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.raft.Message;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Handles the short heartbeats of all groups of this peer together, because an idle peer does
 * little else. (A short heartbeat is the minimal form that a leader sends to an up-to-date
 * follower.) These heartbeats bypass the replicas' mailboxes. All heartbeats to another peer travel
 * in one frame. Answers to heartbeats are delayed until this peer sends its next heartbeats, and
 * travel in the same frame. Used only on the event loop.
 */
final class CoalescedHeartbeats {
  private final EventLoop loop;
  private final long intervalNanos;
  private final BiConsumer<PeerId, List<LinkMessage>> links;
  private final Map<GroupId, Consumer<RaftEnvelope>> receivers = new HashMap<>();

  /** The heartbeats and answers that wait for the next frame to each peer. */
  private Map<PeerId, List<LinkMessage>> waiting = new HashMap<>();

  /** Whether {@link #waiting} is sent at the end of this turn of the loop. */
  private boolean isDue;

  private boolean isTimerSet;

  /**
   * @param intervalMillis the time between two heartbeats of an idle group
   * @param links sends messages to another peer
   */
  CoalescedHeartbeats(
      EventLoop loop, long intervalMillis, BiConsumer<PeerId, List<LinkMessage>> links) {
    this.loop = loop;
    this.intervalNanos = TimeUnit.MILLISECONDS.toNanos(intervalMillis);
    this.links = links;
  }

  /** Sets the receiver of a group's heartbeats; pass empty to remove the receiver. */
  void register(GroupId group, Optional<Consumer<RaftEnvelope>> receiver) {
    receiver.ifPresentOrElse(it -> receivers.put(group, it), () -> receivers.remove(group));
  }

  /** Handles the message if it is a short heartbeat, and returns whether it was one. */
  boolean handle(GroupId group, RaftEnvelope envelope) {
    Consumer<RaftEnvelope> receiver =
        envelope.message().isShortHeartbeat() ? receivers.get(group) : null;
    if (receiver == null) {
      return false;
    }
    receiver.accept(envelope);
    return true;
  }

  /** Sends a short heartbeat or the answer to one. */
  void send(PeerId to, LinkMessage heartbeat) {
    waiting.computeIfAbsent(to, peer -> new ArrayList<>()).add(heartbeat);
    if (heartbeat.message() instanceof Message.ShortHeartbeat) {
      sendSoon();
    } else if (!isTimerSet) {
      isTimerSet = true;
      loop.schedule(this::onTimer, intervalNanos - Math.floorMod(System.nanoTime(), intervalNanos));
    }
  }

  private void onTimer() {
    isTimerSet = false;
    sendSoon();
  }

  /**
   * Sends the waiting messages at the end of this turn, after all groups have added their due
   * heartbeats.
   */
  private void sendSoon() {
    if (!isDue) {
      isDue = true;
      loop.execute(this::sendWaiting);
    }
  }

  private void sendWaiting() {
    isDue = false;
    Map<PeerId, List<LinkMessage>> frames = waiting;
    waiting = new HashMap<>();
    frames.forEach(links);
  }
}
