package dev.mesh.protocols.partition;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.partition.PartitionJudge.ClusterMembers;
import dev.mesh.protocols.partition.PartitionJudge.Connectivity;
import dev.mesh.protocols.partition.PartitionJudge.Effect;
import dev.mesh.protocols.partition.PartitionJudge.Input;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * The partition judges of a whole mesh, controlled by the commands of a transcript. All peers are
 * registered and in one cluster. A peer turns read-only after 1 s, and peers notice the same
 * failure within 2 s.
 */
final class TranscriptMesh {
  private static final long STEP_MILLIS = 100;

  private final Map<PeerId, PartitionJudge> judges = new TreeMap<>();
  private final Map<PeerId, Set<PeerId>> clusters = new TreeMap<>();
  private final Set<Set<PeerId>> cutLinks = new HashSet<>();

  private final Map<PeerId, Map<PeerId, Integer>> grades = new HashMap<>();

  /** The peers that have received no answer since their last pause. */
  private final Set<PeerId> outOfTouch = new HashSet<>();

  private final List<String> lines = new ArrayList<>();
  private long nowMillis;

  List<String> execute(String command) {
    lines.clear();
    List<String> words = List.of(command.split(" "));
    List<PeerId> peers =
        words.stream().skip(1).filter(it -> !it.equals("|")).map(PeerId::new).toList();
    switch (words.get(0)) {
      case "mesh" -> {
        peers.forEach(peer -> judges.put(peer, new PartitionJudge(peer, 1_000, 2_000, 0)));
        peers.forEach(peer -> clusters.put(peer, Set.copyOf(peers)));
      }
      case "cut" -> cutLinks.add(Set.copyOf(peers));
      case "grade" -> grade(peers.get(0), peers.get(1), Integer.parseInt(words.get(3)));
      case "split" -> split(command.substring("split ".length()).split(" \\| "));
      case "mend" -> cutLinks.clear();
      case "pause" -> outOfTouch.addAll(peers);
      case "answer" -> outOfTouch.removeAll(peers);
      case "run" -> run(Long.parseLong(words.get(1)));
      default -> throw new IllegalArgumentException("unknown command '" + command + "'");
    }
    return List.copyOf(lines);
  }

  private Set<PeerId> writable() {
    return judges.entrySet().stream()
        .filter(peer -> peer.getValue().verdict().writable())
        .map(Map.Entry::getKey)
        .collect(Collectors.toSet());
  }

  private void grade(PeerId by, PeerId other, int grade) {
    Map<PeerId, Integer> next = new HashMap<>(grades.getOrDefault(by, Map.of()));
    next.put(other, grade);
    next.values().removeIf(it -> it == 0);
    grades.put(by, next);
  }

  private void split(String[] sides) {
    for (String one : List.of(sides[0].split(" "))) {
      for (String other : List.of(sides[1].split(" "))) {
        cutLinks.add(Set.of(new PeerId(one), new PeerId(other)));
      }
    }
  }

  private void run(long millis) {
    for (long end = nowMillis + millis; nowMillis < end; nowMillis += STEP_MILLIS) {
      judges.forEach(this::judge);
    }
  }

  private void judge(PeerId peer, PartitionJudge judge) {
    Set<PeerId> members = clusters.get(peer);
    Set<PeerId> unreachable = new HashSet<>(members);
    unreachable.retainAll(unheardBy(peer));
    Input input =
        new Input(
            nowMillis,
            judges.keySet(),
            new Connectivity(
                judges.keySet(),
                reportsKnownTo(peer),
                grades,
                writable(),
                !outOfTouch.contains(peer)),
            new ClusterMembers(members, unreachable));
    for (Effect effect : judge.handle(input)) {
      if (effect instanceof Effect.VerdictChanged it) {
        write(peer, describe(it.verdict()));
      } else if (effect instanceof Effect.RemoveMembers it) {
        write(peer, "removes " + names(it.members()));
        remove(peer, it.members());
      }
    }
  }

  /** Removes members from the cluster view of {@code by} and of all peers that hear {@code by}. */
  private void remove(PeerId by, Set<PeerId> members) {
    Set<PeerId> unheard = unheardBy(by);
    clusters.replaceAll((peer, known) -> {
      Set<PeerId> left = new TreeSet<>(known);
      if (!unheard.contains(peer) && !members.contains(peer)) {
        left.removeAll(members);
      }
      return left;
    });
  }

  private Set<PeerId> unheardBy(PeerId peer) {
    return judges.keySet().stream()
        .filter(other -> cutLinks.contains(new HashSet<>(Arrays.asList(peer, other))))
        .collect(Collectors.toSet());
  }

  /** Reports travel through third peers, but not across a partition. */
  private Map<PeerId, Set<PeerId>> reportsKnownTo(PeerId peer) {
    Map<PeerId, Set<PeerId>> reports = new HashMap<>();
    List<PeerId> next = new ArrayList<>(List.of(peer));
    while (!next.isEmpty()) {
      PeerId reporter = next.remove(0);
      if (!reports.containsKey(reporter)) {
        Set<PeerId> unheard = unheardBy(reporter);
        reports.put(reporter, unheard);
        judges.keySet().stream().filter(other -> !unheard.contains(other)).forEach(next::add);
      }
    }
    return reports;
  }

  private void write(PeerId peer, String text) {
    lines.add("%4.1f s  %s %s".formatted(nowMillis / 1e3, peer, text));
  }

  private static String describe(Verdict verdict) {
    if (verdict.writable()) {
      return "may write";
    }
    return (verdict.leftOut() ? "is left out: " : "is read-only: ") + verdict.why();
  }

  private static String names(Set<PeerId> peers) {
    return new TreeSet<>(peers).stream().map(PeerId::value).collect(Collectors.joining(" "));
  }
}
