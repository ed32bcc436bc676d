package dev.mesh.protocols.reputation;

import dev.mesh.protocols.PeerId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Rates other peers with scores in [0, 1], where 0.5 is neutral. A score combines what this peer
 * has seen itself with the opinions of others:
 *
 * <ul>
 *   <li>A peer's opinion of itself never counts.
 *   <li>The opinions about a peer are combined into their weighted median. The weight of an opinion
 *       is this peer's own score of the reporter (the peer that holds the opinion). So liars with
 *       less than half of the weight cannot move the result out of the range of the honest
 *       opinions.
 *   <li>The total weight of all opinions about a peer is limited to the weight of {@value
 *       #MAX_HEARSAY} events, so that this peer's own experience prevails in the end.
 * </ul>
 *
 * <p>Used by one thread at a time. Holds experience of at most {@value #MAX_SUBJECTS} peers. Also
 * holds the opinions of at most {@value #MAX_SUBJECTS} reporters, up to {@value #MAX_OPINIONS}
 * opinions each. Times are milliseconds of a monotonic clock.
 */
public final class Reputation {
  public static final int MAX_SUBJECTS = 1024;

  /** The maximum number of opinions that are kept for a reporter. */
  public static final int MAX_OPINIONS = 64;

  /** The maximum total weight of all opinions about a peer, as a number of first-hand events. */
  public static final int MAX_HEARSAY = 8;

  /** The score of a peer about which nothing is known. */
  public static final double NEUTRAL = 0.5;

  private static final double HUNDRED = 100;

  private record Opinion(double score, double weight) {}

  private final PeerId self;
  private final ReputationSettings settings;
  private final Map<PeerId, Experience> experience = new TreeMap<>();
  private final Map<PeerId, Map<PeerId, Double>> opinionsByReporter = new TreeMap<>();

  public Reputation(PeerId self, ReputationSettings settings) {
    this.self = self;
    this.settings = settings;
  }

  /**
   * Records events that this peer has observed about {@code subject}. Events about this peer itself
   * are ignored. If too many peers are known, the least recently seen peer is forgotten.
   */
  public void observe(long now, PeerId subject, ReputationEvent event, int times) {
    if (subject.equals(self) || times < 1) {
      return;
    }
    if (experience.size() >= MAX_SUBJECTS && !experience.containsKey(subject)) {
      experience.keySet().stream()
          .min(Comparator.comparingLong(peer -> experience.get(peer).lastSeen()))
          .ifPresent(experience::remove);
    }
    experience
        .computeIfAbsent(subject, peer -> new Experience(now))
        .add(event, times, now, settings.halfLifeMillis());
  }

  /**
   * Replaces the opinions of a reporter. Ignores scores outside [0, 1] and the reporter's score of
   * itself.
   */
  public void updateOpinions(PeerId reporter, Map<PeerId, Double> opinions) {
    if (reporter.equals(self)
        || (opinionsByReporter.size() >= MAX_SUBJECTS
            && !opinionsByReporter.containsKey(reporter))) {
      return;
    }
    Map<PeerId, Double> kept = new HashMap<>();
    new TreeMap<>(opinions)
        .forEach((subject, score) -> {
          boolean isScore = score >= 0 && score <= 1;
          if (isScore && !subject.equals(reporter) && kept.size() < MAX_OPINIONS) {
            kept.put(subject, score);
          }
        });
    if (kept.isEmpty()) {
      opinionsByReporter.remove(reporter);
    } else {
      opinionsByReporter.put(reporter, kept);
    }
  }

  /** Forgets the opinions of all reporters that are not in {@code reporters}. */
  public void retainReporters(Collection<PeerId> reporters) {
    opinionsByReporter.keySet().retainAll(reporters);
  }

  /**
   * Returns the opinions that this peer shares: its first-hand experience of the most recently seen
   * peers. Scores are rounded to hundredths.
   */
  public Map<PeerId, Double> opinions(long now) {
    fade(now);
    Map<PeerId, Double> opinions = new TreeMap<>();
    experience.entrySet().stream()
        .sorted(Comparator.comparingLong(entry -> -entry.getValue().lastSeen()))
        .limit(settings.opinions())
        .forEach(entry ->
            opinions.put(entry.getKey(), Math.round(entry.getValue().score() * HUNDRED) / HUNDRED));
    return opinions;
  }

  /** Returns the scores of all peers about which something is known. */
  public Map<PeerId, Double> scores(long now) {
    fade(now);
    Map<PeerId, List<Opinion>> about = new TreeMap<>();
    experience.keySet().forEach(subject -> about.put(subject, new ArrayList<>()));
    opinionsByReporter.forEach((reporter, told) ->
        told.forEach((subject, score) ->
            about
                .computeIfAbsent(subject, any -> new ArrayList<>())
                .add(new Opinion(score, trust(reporter)))));
    Map<PeerId, Double> scores = new TreeMap<>();
    about.forEach((subject, opinions) -> scores.put(subject, score(subject, opinions)));
    return scores;
  }

  private double score(PeerId subject, List<Opinion> opinions) {
    Optional<Experience> own = Optional.ofNullable(experience.get(subject));
    double total = opinions.stream().mapToDouble(Opinion::weight).sum();
    double hearsay = Math.min(total, MAX_HEARSAY);
    double median = opinions.isEmpty() ? NEUTRAL : median(opinions, total);
    double good = own.map(Experience::good).orElse(0.0) + median * hearsay;
    double bad = own.map(Experience::bad).orElse(0.0) + (1 - median) * hearsay;
    return (Experience.PRIOR + good) / (2 * Experience.PRIOR + good + bad);
  }

  private void fade(long now) {
    experience.values().removeIf(it -> it.fade(now, settings.halfLifeMillis()).isForgotten());
  }

  /**
   * Returns the weight of a reporter's opinion. Only this peer's own experience counts, because
   * reporters could praise each other.
   */
  private double trust(PeerId reporter) {
    Experience own = experience.get(reporter);
    return own == null ? NEUTRAL : own.score();
  }

  /** Returns the weighted median. */
  private static double median(List<Opinion> opinions, double total) {
    List<Opinion> sorted = new ArrayList<>(opinions);
    sorted.sort(Comparator.comparingDouble(Opinion::score));
    double below = 0;
    for (Opinion opinion : sorted) {
      below += opinion.weight();
      if (below >= total / 2) {
        return opinion.score();
      }
    }
    throw new IllegalStateException("there is no median of " + opinions);
  }
}
