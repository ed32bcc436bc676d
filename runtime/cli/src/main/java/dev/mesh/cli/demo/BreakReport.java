package dev.mesh.cli.demo;

import dev.mesh.cli.client.Console;
import dev.mesh.cli.client.Table;
import dev.mesh.client.MeshClient;
import dev.mesh.client.operator.RemoteOperator;
import dev.mesh.client.operator.WorkerList;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;

/**
 * How the work has moved away from a peer whose handlers were broken.
 *
 * @param kinds what the mesh itself has found out about that peer
 */
record BreakReport(String peer, List<Kind> kinds, List<Share> shares) {
  record Kind(String kind, boolean resting, long failedTries, String error) {
    static Kind of(WorkerList.Kind view) {
      return new Kind(
          view.kind(),
          !view.health().equals("working"),
          view.failures(),
          view.lastError().orElse(""));
    }
  }

  /** The tasks that a peer has completed before and after the break. */
  record Share(String id, int before, int after) {}

  /**
   * Asks the mesh about the broken peer.
   *
   * @param peer the name of that peer, with which its id begins
   * @param before how many tasks each peer had completed at the break
   * @param total the same at the end
   */
  static BreakReport read(
      MeshClient client, String peer, Map<String, Integer> before, Map<String, Integer> total) {
    List<Kind> kinds =
        new RemoteOperator(client)
            .workers().value().workers().stream()
                .filter(it -> it.id().startsWith(peer + "-"))
                .flatMap(it -> it.kinds().stream())
                .filter(it -> it.failures() > 0)
                .map(Kind::of)
                .sorted(Comparator.comparing(Kind::kind))
                .toList();
    List<Share> shares = new ArrayList<>();
    total.forEach((id, count) -> {
      int early = before.getOrDefault(id, 0);
      shares.add(new Share(id, early, count - early));
    });
    return new BreakReport(peer, kinds, shares);
  }

  void print(Console console) {
    int before = shares.stream().mapToInt(Share::before).sum();
    int after = shares.stream().mapToInt(Share::after).sum();
    Table peers = new Table("peer", "before the break", "share", "after it", "share");
    for (Share it : shares) {
      peers.row(it.id, it.before, percent(it.before, before), it.after, percent(it.after, after));
    }
    peers.lines().forEach(console::print);
    console.print("");
    for (Kind it : kinds) {
      console.print(
          "%s %s from %s, where %d of its tries failed: %s"
              .formatted(
                  peer,
                  it.resting ? "rests" : "does not yet rest",
                  it.kind,
                  it.failedTries,
                  it.error));
    }
  }

  private static String percent(int part, int all) {
    return Math.round(100.0 * part / Math.max(1, all)) + "%";
  }
}
