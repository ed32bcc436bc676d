package dev.mesh.protocols.heartbeat;

import java.time.Duration;
import java.util.OptionalLong;

/**
 * Grades a link by how often pings are answered late. TCP hides a lost packet, but delays the
 * answer by a retransmission time-out. So a link that loses packets or is congested gets a bad
 * grade long before it falls silent, while a link that is only long keeps the grade 0.
 *
 * <p>One ping is timed at a time. A late answer adds {@value #LATE_POINTS} points and a prompt one
 * takes one away, so the points rise while more than a quarter of the answers are late. Each
 * {@value #GRADE_POINTS} points make a grade. A grade lasts until the points have fallen to those
 * of the grade below, so that it changes rarely. Times are nanoseconds.
 */
final class Lateness {
  /** An answer is late if it takes this much longer than usual: Linux's least time-out for TCP. */
  private static final long MARGIN_NANOS = Duration.ofMillis(200).toNanos();

  /** The least time between two timed pings, so that one hiccup counts once. */
  private static final long SPACING_NANOS = Duration.ofMillis(500).toNanos();

  /**
   * Each timed ping raises the usual round trip by this much, so that it follows a longer route.
   */
  private static final long RISE_NANOS = Duration.ofMillis(10).toNanos();

  private static final int LATE_POINTS = 3;
  private static final int GRADE_POINTS = 8;
  private static final int MAX_POINTS = (LinkReport.WORST_GRADE + 1) * GRADE_POINTS;

  /** The most late pings that one silence counts for: a link that was cut once is not lossy. */
  private static final int MAX_PER_SILENCE = 3;

  /** About the shortest recent round trip; empty before the first answer. */
  private OptionalLong usualNanos = OptionalLong.empty();

  private long timedAtNanos = Long.MIN_VALUE / 2;
  private boolean isTiming;
  private int lateSinceAnswer;
  private int points;
  private int grade;

  /** Returns the grade, from 0 for a steady link to {@link LinkReport#WORST_GRADE}. */
  int grade() {
    return grade;
  }

  /** Returns whether the link is in doubt, and should be timed before the interval is over. */
  boolean needsPing(long nowNanos) {
    return points > 0 && lateSinceAnswer < MAX_PER_SILENCE && canTime(nowNanos);
  }

  private boolean canTime(long nowNanos) {
    return usualNanos.isPresent() && !isTiming && nowNanos - timedAtNanos >= SPACING_NANOS;
  }

  void markPinged(long nowNanos) {
    if (canTime(nowNanos)) {
      if (lateSinceAnswer == 0) {
        usualNanos = OptionalLong.of(usualNanos.orElseThrow() + RISE_NANOS);
      }
      isTiming = true;
      timedAtNanos = nowNanos;
    }
  }

  void markAnswer(long pingSentAtNanos, long nowNanos) {
    tick(nowNanos);
    if (isTiming && pingSentAtNanos >= timedAtNanos) {
      isTiming = false;
      add(-1);
    }
    lateSinceAnswer = 0;
    long nanos = nowNanos - pingSentAtNanos;
    usualNanos = OptionalLong.of(Math.min(nanos, usualNanos.orElse(nanos)));
  }

  /** Counts the timed ping as late if its time is over. */
  void tick(long nowNanos) {
    if (isTiming && nowNanos - timedAtNanos > usualNanos.orElseThrow() + MARGIN_NANOS) {
      isTiming = false;
      if (lateSinceAnswer < MAX_PER_SILENCE) {
        lateSinceAnswer++;
        add(LATE_POINTS);
      }
    }
  }

  /** Gives up the timed ping, because this peer was paused. */
  void excusePause() {
    isTiming = false;
  }

  /** Forgets the usual round trip and keeps the grade: the peer has restarted, maybe elsewhere. */
  void markRestart() {
    isTiming = false;
    usualNanos = OptionalLong.empty();
  }

  private void add(int more) {
    points = Math.max(0, Math.min(MAX_POINTS, points + more));
    int reached = Math.min(LinkReport.WORST_GRADE, points / GRADE_POINTS);
    int kept = (points + GRADE_POINTS - 1) / GRADE_POINTS;
    grade = Math.max(reached, Math.min(grade, kept));
  }
}
