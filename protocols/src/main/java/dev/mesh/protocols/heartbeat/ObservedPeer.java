package dev.mesh.protocols.heartbeat;

import dev.mesh.protocols.PeerId;
import java.util.OptionalDouble;
import java.util.Set;
import java.util.TreeMap;

/** An observer's knowledge of one peer that it pings. Times are nanoseconds. */
final class ObservedPeer {
  /** The weight of a new value in the mean latency, as in TCP's round-trip time (RFC 6298). */
  private static final double NEW_VALUE_WEIGHT = 1.0 / 8;

  private static final long BUSY_NANOS = HeartbeatSettings.BUSY_SILENCE.toNanos();
  private static final long MAX_BUSY_NANOS = HeartbeatSettings.MAX_BUSY_SILENCE.toNanos();

  /** A slow peer may be silent for this many of its slowest recent round trips. */
  private static final int BUSY_ROUND_TRIPS = 20;

  private static final long NEVER = Long.MIN_VALUE / 2;

  /** When there was last a sign of life: a message from the peer, or an update that it is up. */
  private long aliveAt;

  /** When the last message from the peer arrived. A new peer counts as heard at first. */
  private long messageAt;

  /** When a probe or its answer last counted as a sign of life. */
  private long probeHeardAt = NEVER;

  private long pingedAt;

  /** When the latest of the answered pings was sent. */
  private long answeredPingAt = Long.MIN_VALUE;

  private OptionalDouble latency = OptionalDouble.empty();

  /** The slowest recent round trip. It fades with each faster answer. */
  private double slowestNanos;

  /**
   * The observers that find the peer silent, and when they said so; empty unless the peer is
   * suspected.
   */
  private final TreeMap<PeerId, Long> confirmations = new TreeMap<>();

  private final ReconnectTimer reconnects = new ReconnectTimer();
  private final Lateness lateness = new Lateness();

  ObservedPeer(long nowNanos) {
    aliveAt = nowNanos;
    pingedAt = nowNanos;
    messageAt = nowNanos;
  }

  void markAlive(long nowNanos) {
    aliveAt = Math.max(aliveAt, nowNanos);
    confirmations.clear();
  }

  void markMessage(long nowNanos) {
    markAlive(nowNanos);
    messageAt = nowNanos;
  }

  /**
   * Treats the link as cut until the next message arrives. Used when the peer or its observer has
   * just started.
   */
  void awaitFirstMessage() {
    messageAt = NEVER;
    probeHeardAt = NEVER;
    lateness.markRestart();
  }

  boolean needsProbe(long nowNanos) {
    return owesAnswer() && mayBeBusy(nowNanos);
  }

  /**
   * Counts a probe or its answer as a sign of life. On a loaded machine, one busy thread can hold
   * up all heartbeats of a peer that is otherwise at work. Probes count for a limited time, because
   * the mesh also needs the channel of the heartbeats.
   */
  void markProbeHeard(long nowNanos) {
    if (mayBeBusy(nowNanos)) {
      probeHeardAt = nowNanos;
    }
  }

  private boolean mayBeBusy(long nowNanos) {
    return messageAt > nowNanos - patienceNanos();
  }

  /**
   * Returns how long probes count after the peer's last message. A starved peer answers late before
   * it falls silent, and gets more time. A crashed or frozen peer answers no probe, so it gains
   * nothing.
   */
  private long patienceNanos() {
    return Math.max(BUSY_NANOS, Math.min(MAX_BUSY_NANOS, (long) (BUSY_ROUND_TRIPS * slowestNanos)));
  }

  /**
   * Returns whether to replace the connections now. A slow peer keeps them while it shows signs of
   * life, because new ones would cost it handshakes, and lose what it has yet to read.
   */
  boolean tickReconnect(long nowNanos) {
    return reconnects.tick(
        nowNanos, hasSentMessageWithin(BUSY_NANOS, nowNanos) ? patienceNanos() : 0);
  }

  void markPinged(long nowNanos) {
    reconnects.markPinged(nowNanos);
    lateness.markPinged(nowNanos);
    pingedAt = nowNanos;
  }

  void markAnswer(long pingSentAtNanos, long nowNanos) {
    reconnects.markAnswer();
    lateness.markAnswer(pingSentAtNanos, nowNanos);
    long nanos = nowNanos - pingSentAtNanos;
    answeredPingAt = Math.max(answeredPingAt, pingSentAtNanos);
    slowestNanos = Math.max((double) nanos, (1 - NEW_VALUE_WEIGHT) * slowestNanos);
    latency =
        OptionalDouble.of(
            latency.isEmpty()
                ? nanos
                : (1 - NEW_VALUE_WEIGHT) * latency.getAsDouble() + NEW_VALUE_WEIGHT * nanos);
  }

  /** Subtracts a pause of the observer from the silence of the peer. */
  void excusePause(long pauseNanos, long nowNanos) {
    aliveAt = Math.min(nowNanos, aliveAt + pauseNanos);
    pingedAt = Math.min(nowNanos, pingedAt + pauseNanos);
    messageAt = Math.min(nowNanos, messageAt + pauseNanos);
    probeHeardAt = Math.min(nowNanos, probeHeardAt + pauseNanos);
    reconnects.excusePause(pauseNanos, nowNanos);
    lateness.excusePause();
    confirmations.clear();
  }

  Lateness lateness() {
    return lateness;
  }

  /** Returns the time since the last sign of life. */
  long silenceNanos(long nowNanos) {
    return nowNanos - Math.max(aliveAt, probeHeardAt);
  }

  boolean hasSentMessageWithin(long nanos, long nowNanos) {
    return Math.max(messageAt, probeHeardAt) > nowNanos - nanos;
  }

  boolean hasAnsweredPingSince(long sinceNanos) {
    return answeredPingAt >= sinceNanos;
  }

  boolean wasAliveSince(long sinceNanos) {
    return aliveAt >= sinceNanos;
  }

  /** Returns whether there was no sign of life since the latest ping. */
  boolean owesAnswer() {
    return aliveAt < pingedAt;
  }

  void confirmSilence(PeerId by, long nowNanos) {
    confirmations.put(by, nowNanos);
  }

  void denySilence(PeerId by) {
    confirmations.remove(by);
  }

  void clearConfirmations() {
    confirmations.clear();
  }

  /**
   * Drops the confirmations made before {@code sinceNanos} and returns the observers whose
   * confirmations remain.
   */
  Set<PeerId> confirmedSince(long sinceNanos) {
    confirmations.values().removeIf(at -> at < sinceNanos);
    return confirmedBy();
  }

  Set<PeerId> confirmedBy() {
    return Set.copyOf(confirmations.keySet());
  }

  /** Returns the mean round-trip time in nanoseconds; empty before the first answer. */
  OptionalDouble latency() {
    return latency;
  }
}
