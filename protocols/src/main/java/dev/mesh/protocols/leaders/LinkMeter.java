package dev.mesh.protocols.leaders;

import dev.mesh.protocols.PeerId;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Measures the round trips from one peer to some others, and says when to report them. While all
 * links are fast, the meter probes every 3 seconds and reports every 9. Otherwise it does both at
 * each tick. Times are milliseconds of a monotonic clock. Not thread-safe.
 */
public final class LinkMeter {
  /** The time between two calls of {@link #tick}. */
  public static final long TICK_MILLIS = 1000;

  static final int TICKS_BETWEEN_QUIET_REPORTS = 9;
  private static final int TICKS_BETWEEN_QUIET_PROBES = 3;

  private static final int MAX_SAMPLES = 50;
  private static final long MAX_AGE_MILLIS = 60_000;

  /**
   * The most samples that wait for an answer; further probes are no samples. So one outage or
   * pause, however long, changes only {@link LinkTimes#recent}.
   */
  private static final int MAX_UNANSWERED = 3;

  /**
   * The messages of one tick.
   *
   * @param probes the peers to probe. An answer must echo the time of the tick
   * @param report the times for {@link WeakPeerDetector#onReport}
   */
  public record Sends(List<PeerId> probes, Optional<List<LinkTimes>> report) {}

  private record Sample(long sentMillis, long tookMillis) {}

  /** The samples of one life of a peer, newest first. */
  private record Link(long life, Deque<Long> unanswered, Deque<Sample> answered) {}

  private final SortedMap<PeerId, Link> links = new TreeMap<>();
  private long ticks;
  private boolean wasQuiet;

  /**
   * Returns what to send now.
   *
   * @param subjects the peers to measure, each with a number that grows when the peer restarts
   */
  public Sends tick(SortedMap<PeerId, Long> subjects, long nowMillis) {
    forgetBefore(nowMillis - MAX_AGE_MILLIS, subjects);
    List<LinkTimes> times = new ArrayList<>();
    subjects.forEach((peer, life) -> times.add(timesOf(peer, link(peer, life), nowMillis)));
    boolean isQuiet = times.stream().allMatch(LinkTimes::isFast);
    boolean probes = !isQuiet || ticks % TICKS_BETWEEN_QUIET_PROBES == 0;
    boolean reports = !isQuiet || !wasQuiet || ticks % TICKS_BETWEEN_QUIET_REPORTS == 0;
    wasQuiet = isQuiet;
    ticks++;
    List<PeerId> probed = probes ? List.copyOf(subjects.keySet()) : List.of();
    probed.stream()
        .map(peer -> links.get(peer).unanswered())
        .filter(unanswered -> unanswered.size() < MAX_UNANSWERED)
        .forEach(unanswered -> unanswered.addFirst(nowMillis));
    return new Sends(probed, Optional.of(times).filter(all -> reports && !all.isEmpty()));
  }

  /** Ends the wait of the probe that was sent at {@code sentMillis}, and of all earlier probes. */
  public void onAnswer(PeerId from, long sentMillis, long nowMillis) {
    Link link = links.get(from);
    while (link != null
        && !link.unanswered().isEmpty()
        && link.unanswered().getLast() <= sentMillis) {
      long sent = link.unanswered().removeLast();
      link.answered().addFirst(new Sample(sent, nowMillis - sent));
      if (link.answered().size() > MAX_SAMPLES) {
        link.answered().removeLast();
      }
    }
  }

  private Link link(PeerId peer, long life) {
    return links.compute(
        peer,
        (any, known) ->
            known != null && known.life() == life
                ? known
                : new Link(life, new ArrayDeque<>(), new ArrayDeque<>()));
  }

  /** Drops old samples. A peer that is missing for a moment keeps its newer ones. */
  private void forgetBefore(long oldestMillis, Map<PeerId, Long> subjects) {
    links.values().forEach(it -> it.answered().removeIf(old -> old.sentMillis() < oldestMillis));
    links
        .entrySet()
        .removeIf(it -> !subjects.containsKey(it.getKey()) && it.getValue().answered().isEmpty());
  }

  private static LinkTimes timesOf(PeerId peer, Link link, long nowMillis) {
    List<Long> newestFirst = new ArrayList<>();
    link.unanswered().forEach(sent -> newestFirst.add(nowMillis - sent));
    link.answered().forEach(sample -> newestFirst.add(sample.tookMillis()));
    return new LinkTimes(
        peer,
        longest(1, 5, newestFirst),
        longest(5, 9, newestFirst),
        longest(12, MAX_SAMPLES, newestFirst),
        longest(MAX_UNANSWERED + 1, MAX_SAMPLES, newestFirst));
  }

  /** Returns the {@code rank}th longest of the {@code last} samples, at least 1; or else 0. */
  private static int longest(int rank, int last, List<Long> newestFirst) {
    long[] sorted = newestFirst.stream().limit(last).mapToLong(it -> it).sorted().toArray();
    return sorted.length < rank
        ? 0
        : (int) Math.max(1, Math.min(MAX_AGE_MILLIS, sorted[sorted.length - rank]));
  }
}
