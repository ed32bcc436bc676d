package dev.mesh.multijvm.judge;

import dev.mesh.multijvm.judge.programs.Call;
import dev.mesh.multijvm.judge.programs.Dialect;
import dev.mesh.multijvm.judge.programs.Grammar;
import dev.mesh.multijvm.judge.programs.Node;
import dev.mesh.multijvm.judge.programs.Option;
import dev.mesh.multijvm.judge.programs.Place;
import dev.mesh.multijvm.judge.world.Log;
import dev.mesh.multijvm.judge.world.Run;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/** The legal pairs of a call and a place that plays have reached, in each dialect. Thread-safe. */
final class Coverage {
  /** The calls of handles and requests, which programs write as options. */
  private static final Map<Call, List<String>> HANDLES =
      Map.of(
          Call.STEP,
          List.of("cancel", "give_up"),
          Call.CHILD,
          List.of("cancel", "give_up", "tells", "detached"),
          Call.DROP_UNDOS,
          List.of("handle"),
          Call.REQUEST,
          List.of("reply", "reject"));

  record Pair(Call call, String handle, Place place) {
    String row() {
      return (call.word() + " " + handle).strip();
    }
  }

  private static final List<Pair> LEGAL = legalPairs();

  private final Map<Dialect, Set<Pair>> missing = new EnumMap<>(Dialect.class);

  Coverage() {
    for (Dialect dialect : Dialect.values()) {
      missing.put(dialect, new HashSet<>(LEGAL));
      missing.get(dialect).removeIf(it -> !exists(it, dialect));
    }
  }

  private static List<Pair> legalPairs() {
    List<Pair> pairs = new ArrayList<>();
    for (Call call : EnumSet.complementOf(EnumSet.of(Call.PROGRAM))) {
      for (Place place : Place.values()) {
        if (Grammar.allows(call, place)) {
          pairs.add(new Pair(call, "", place));
          HANDLES.getOrDefault(call, List.of()).forEach(it -> pairs.add(new Pair(call, it, place)));
        }
      }
    }
    return List.copyOf(pairs);
  }

  private static boolean exists(Pair pair, Dialect dialect) {
    return dialect.hasBranches() || (pair.place() != Place.BRANCH && pair.call() != Call.BRANCHES);
  }

  static List<Pair> pairsOf(Node node) {
    return Stream.of(
            node.has(Option.HANDLE) ? "handle" : "",
            node.text(Option.THEN),
            node.text(Option.ANSWER),
            node.has(Option.TELLS) ? "tells" : "",
            node.has(Option.DETACHED) ? "detached" : "")
        .distinct()
        .flatMap(it -> node.places().stream().limit(1).map(at -> new Pair(node.call(), it, at)))
        .toList();
  }

  synchronized void add(Log log) {
    for (Run run : log.lastRuns()) {
      reachedBy(log, run)
          .flatMap(it -> pairsOf(it).stream())
          .forEach(missing.get(run.dialect)::remove);
    }
  }

  /** Returns the calls that have returned, the throws, and the fresh starts that have happened. */
  static Stream<Node> reachedBy(Log log, Run run) {
    return run.entries.values().stream()
        .filter(call ->
            switch (call.node().call()) {
              case THROW -> true;
              case DROP_UNDOS -> run.outcome(call.address()).matches("all|n0.*");
              case CONTINUE_AS_NEW -> log.lastRun(call.address()).isPresent();
              default -> !run.isOpen(call) && !run.told.get(call.address()).isFailure();
            })
        .map(Run.Entry::node);
  }

  synchronized boolean isWhole() {
    return missing.values().stream().allMatch(Set::isEmpty);
  }

  /** Returns the missing pairs that a play of these nodes could reach. */
  synchronized List<Pair> missingIn(List<Node> nodes, Dialect dialect) {
    Set<Pair> open = missing.get(dialect);
    Set<Call> calls = EnumSet.noneOf(Call.class);
    open.forEach(it -> calls.add(it.call()));
    return nodes.stream()
        .filter(it -> calls.contains(it.call()))
        .flatMap(it -> pairsOf(it).stream())
        .filter(open::contains)
        .toList();
  }

  /** Returns a table with the initial of each dialect that has reached a pair. */
  @Override
  public synchronized String toString() {
    StringBuilder table =
        new StringBuilder("J, P, A, T: reached; ?: missed; -: not legal\n" + " ".repeat(18));
    Arrays.stream(Place.values()).forEach(it -> table.append("%-10.9s".formatted(it.word())));
    for (Pair row : LEGAL.stream().filter(it -> it.place() == Place.MAIN).toList()) {
      table.append("%n%-18s".formatted(row.row()));
      for (Place place : Place.values()) {
        Pair pair = new Pair(row.call(), row.handle(), place);
        for (Dialect it : Dialect.values()) {
          char mark = missing.get(it).contains(pair) ? '?' : it.name().charAt(0);
          table.append(LEGAL.contains(pair) && exists(pair, it) ? mark : '-');
        }
        table.append(" ".repeat(6));
      }
    }
    return table.toString();
  }
}
