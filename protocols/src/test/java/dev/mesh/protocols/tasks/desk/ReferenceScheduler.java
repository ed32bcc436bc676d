package dev.mesh.protocols.tasks.desk;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Knows which tasks could start, and bounds how many starts may pass each of them. It has only
 * lists and counts, and uses no code of the ledger.
 */
final class ReferenceScheduler {
  /** A limit: on the running tasks, or with {@code perMillis} on the starts. */
  record Cap(String name, int max, long perMillis) {}

  /** A tenant, or all tasks without one, with the sets of limits that its tasks may have. */
  record Party(String name, int weight, List<List<Cap>> lanes) {}

  enum Phase {
    READY,
    RUNNING,
    ASLEEP
  }

  static final class Job {
    final String id;
    final Party party;
    final List<Cap> caps;
    final int priority;

    /** Empty text for none. */
    final String key;

    long since;
    Phase phase = Phase.READY;
    boolean hasRun;

    /** The starts of worse tasks of the same lane, while this one could start. */
    int passes;

    Job(String id, Party party, List<Cap> caps, int priority, String key, long since) {
      this.id = id;
      this.party = party;
      this.caps = caps;
      this.priority = priority;
      this.key = key;
      this.since = since;
    }

    long rank() {
      return since - 10_000L * priority;
    }

    @Override
    public String toString() {
      return "%s(priority %d, %s, key '%s')".formatted(id, priority, caps, key);
    }
  }

  final List<Party> parties = new ArrayList<>();

  /** The open tasks in the order of their acceptance. */
  final Map<String, Job> open = new LinkedHashMap<>();

  private final Map<Cap, List<Long>> starts = new HashMap<>();

  /** For a party that waits, the starts of each other party since its own last one. */
  private final Map<Party, Map<Party, Integer>> passes = new HashMap<>();

  private boolean hasRoom(Cap cap, long now) {
    long used =
        cap.perMillis() == 0
            ? open.values().stream()
                .filter(it -> it.phase == Phase.RUNNING && it.caps.contains(cap))
                .count()
            : starts.getOrDefault(cap, List.of()).stream()
                .filter(it -> it + cap.perMillis() > now)
                .count();
    return used < cap.max();
  }

  List<Job> startable(long now) {
    Map<String, Job> heads = new HashMap<>();
    Map<Cap, Boolean> room = new HashMap<>();
    open.values().forEach(it -> heads.putIfAbsent(it.key, it));
    return open.values().stream()
        .filter(it -> it.phase == Phase.READY && (it.key.isEmpty() || heads.get(it.key) == it))
        .filter(it ->
            it.caps.stream().allMatch(cap -> room.computeIfAbsent(cap, any -> hasRoom(cap, now))))
        .toList();
  }

  /** Checks a start. */
  void started(String id, long now) {
    Job job = open.get(id);
    List<Job> all = startable(now);
    assertTrue(all.contains(job), () -> job + " may not start");
    List<Party> waiting = all.stream().map(it -> it.party).distinct().toList();
    passes.keySet().removeIf(it -> it.equals(job.party) || !waiting.contains(it));
    for (Party party : waiting) {
      if (!party.equals(job.party)) {
        int count =
            passes.computeIfAbsent(party, any -> new HashMap<>()).merge(job.party, 1, Integer::sum);
        assertTrue(
            count <= bound(party, job.party),
            () -> "%s passes %s %d times".formatted(job.party, party, count));
      }
    }
    all.stream()
        .filter(
            it -> it.party.equals(job.party) && it.caps.equals(job.caps) && it.rank() < job.rank())
        .min(Comparator.comparingLong(Job::rank))
        .ifPresent(best ->
            assertTrue(
                ++best.passes <= boundInLane(best), () -> best + " loses its place to " + job));
    job.passes = 0;
    if (job.party.weight() > 1) { // the tasks behind this one may have moved to another round
      all.stream()
          .filter(it -> it.party.equals(job.party) && it.rank() > job.rank())
          .forEach(it -> it.passes = 0);
    }
    job.phase = Phase.RUNNING;
    job.hasRun = true;
    job.caps.forEach(cap -> starts.computeIfAbsent(cap, any -> new ArrayList<>()).add(now));
  }

  /**
   * A party sees the ends of two rounds, and one of newcomers between them. A lane with limits adds
   * the rounds that it has reserved: they push its own tenant back, and catch up after a wait.
   */
  private int bound(Party waiting, Party other) {
    int catchingUp =
        other.name().isEmpty()
            ? parties.stream().mapToInt(ReferenceScheduler::reserved).sum()
            : reserved(other);
    return (3 + reserved(waiting)) * other.weight() + catchingUp;
  }

  private static int reserved(Party party) {
    return party.lanes().stream().mapToInt(ReferenceScheduler::reserved).sum();
  }

  private static int reserved(List<Cap> lane) {
    return 2 * lane.stream().mapToInt(Cap::max).min().orElse(0);
  }

  /**
   * Within one round, priority and acceptance decide. Tasks with several limits may wait at
   * different ones.
   */
  private static int boundInLane(Job job) {
    return 2 * (job.party.weight() - 1) + (job.caps.size() > 1 ? reserved(job.caps) : 0);
  }
}
