package dev.mesh.cli;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.cli.client.AlertText;
import dev.mesh.cli.client.BacklogText;
import dev.mesh.cli.client.ClientOptions;
import dev.mesh.cli.client.Console;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.client.Pause;
import dev.mesh.cli.client.Table;
import dev.mesh.cli.client.TaskText;
import dev.mesh.client.ClientException;
import dev.mesh.client.MeshClient;
import dev.mesh.protocols.Plural;
import dev.mesh.task.TaskCounts;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * {@code mesh status}: reports whether the mesh works, what is wrong, and whether one more peer can
 * safely stop.
 */
@Command(
    name = "status",
    mixinStandardHelpOptions = true,
    description = {
      "Report whether the mesh works, what is wrong and how to fix it, and whether one more peer"
          + " can safely be stopped.",
      "Exit code 0: healthy, 1: degraded, 3: no quorum."
    })
final class StatusCommand implements Callable<Integer> {
  private static final Map<String, Integer> EXIT_CODES =
      Map.of("healthy", ExitCode.DONE, "degraded", ExitCode.FAILED);

  private static final long WATCH_PAUSE_MILLIS = 2_000;

  @Mixin private ClientOptions mesh;

  @Option(names = "--watch", description = "Report again every 2 seconds, until Ctrl-C.")
  private boolean watch;

  @Override
  public Integer call() {
    MeshClient client = mesh.client();
    return watch ? watch(client, mesh.console()) : report(client, mesh.console());
  }

  /**
   * Reports until the output is closed. Continues while no peer answers, for example during a
   * restart.
   */
  private int watch(MeshClient client, Console console) {
    while (!console.isClosed()) {
      try {
        report(client, console);
      } catch (ClientException e) {
        if (ExitCode.of(e) != ExitCode.NO_QUORUM && ExitCode.of(e) != ExitCode.TIMED_OUT) {
          throw e;
        }
        beginReport(console);
        console.report("mesh: " + e.getMessage());
      }
      Pause.millis(WATCH_PAUSE_MILLIS);
    }
    return ExitCode.DONE;
  }

  /** Separates a report from the one before. On a terminal, the new report replaces the old one. */
  private void beginReport(Console console) {
    if (watch && !mesh.json()) {
      console.printOnNewPage("time    " + Instant.now().truncatedTo(ChronoUnit.SECONDS));
    }
  }

  private int report(MeshClient client, Console console) {
    ObjectNode status = (ObjectNode) client.get("/v1/health");
    boolean starting = status.path("status").asText().equals("starting");
    JsonNode peers = client.get("/v1/peers");
    status.put("peersUp", count(peers, "up"));
    status.put("peers", peers.size() - count(peers, "left"));
    JsonNode diagnosis = getIfPossible(client, "/v1/status");
    // A peer whose ledger has stalled never ends its start, so it must report all the same.
    starting &= !diagnosis.path("alerts").findValuesAsText("type").contains("stalled-ledger");
    if (starting) {
      diagnosis = MissingNode.getInstance();
    }
    if (diagnosis.isObject()) {
      status.setAll((ObjectNode) diagnosis);
    }
    if (diagnosis.has("shards")) { // one entry for each peer that has answered just now
      status.put("peersUp", countUpAmong(peers, diagnosis.get("shards")));
    }
    JsonNode upgrade = starting ? MissingNode.getInstance() : getIfPossible(client, "/v1/upgrade");
    if (upgrade.isObject()) {
      status.set("upgrade", upgrade);
    }
    JsonNode groups = starting ? MissingNode.getInstance() : getIfPossible(client, "/v1/consensus");
    if (!status.hasNonNull("leader") && status.has("verdict")) {
      directoryLeader(groups).ifPresent(leader -> status.set("leader", leader));
    }
    if (mesh.json()) {
      if (groups.isArray()) {
        status.set("groups", groups);
      }
      console.print(status);
    } else {
      beginReport(console);
      print(status, console);
      BacklogText.kinds(status.path("tasks")).forEach(console::print);
      printShards(status.path("shards"), console);
      print(groups, "Raft", List.of("leader", "term", "commit", "applied", "lag"), console);
      print(groups, "pBFT", List.of("primary", "view", "commit", "applied", "tolerates"), console);
    }
    return EXIT_CODES.getOrDefault(diagnosis.path("verdict").asText(), ExitCode.NO_QUORUM);
  }

  /** Finds the leader of Raft group 0, which a peer's health names only if it has a replica. */
  static Optional<JsonNode> directoryLeader(JsonNode groups) {
    return groups
        .valueStream()
        .filter(it -> it.path("protocol").asText().equals("raft"))
        .filter(it -> it.path("group").asText().equals("0") && it.hasNonNull("leader"))
        .map(it -> it.get("leader"))
        .findFirst();
  }

  private static long count(JsonNode peers, String status) {
    return StreamSupport.stream(peers.spliterator(), false)
        .filter(peer -> peer.path("status").asText().equals(status))
        .count();
  }

  /** The failure detector takes seconds to suspect a peer, so its word alone is not enough. */
  private static long countUpAmong(JsonNode peers, JsonNode answers) {
    List<String> answering = answers.findValuesAsText("peer");
    return peers
        .valueStream()
        .filter(peer -> peer.path("status").asText().equals("up"))
        .filter(peer -> answering.contains(peer.path("id").asText()))
        .count();
  }

  /** Sends a GET request. Returns Jackson's {@code MissingNode} if the peer cannot answer. */
  private static JsonNode getIfPossible(MeshClient client, String path) {
    try {
      return client.get(path);
    } catch (ClientException e) {
      return MissingNode.getInstance();
    }
  }

  private void print(ObjectNode status, Console console) {
    console.print("status  " + verdict(status));
    console.print("peer    " + status.path("peer").asText());
    console.print("leader  " + TaskText.orDash(status.path("leader")));
    console.print("peers   %s up of %s".formatted(status.get("peersUp"), status.get("peers")));
    if (status.has("upgrade")) {
      printUpgrade(status.get("upgrade"), console);
    }
    if (status.has("verdict")) {
      BacklogText.summary(status.path("tasks")).forEach(console::print);
    }
    if (status.has("detail") && !status.path("status").asText().equals("ok")) { // else a problem
      console.print("detail  " + status.path("detail").asText());
    }
    print("problems", status.path("problems"), console);
    print("warnings", status.path("warnings"), console);
    AlertText.lines(status, mesh::withAddress).forEach(console::print);
    if (status.has("safeToStopOne")) {
      console.print("");
      console.print(
          "safe to stop one more peer: "
              + (status.path("safeToStopOne").asBoolean()
                  ? "yes"
                  : "no, because " + status.path("notSafeBecause").asText()));
    }
  }

  private static String verdict(ObjectNode status) {
    String verdict = status.path("verdict").asText(status.path("status").asText());
    boolean isNearlyFull =
        status.at("/tasks/all/usedShare").asDouble() >= TaskCounts.Kind.NEARLY_FULL;
    if (!verdict.equals("healthy")) {
      return verdict;
    } else if (isNearlyFull) {
      return "healthy, but the backlog is nearly full";
    }
    return AlertText.count(status) > 0 ? "healthy, but the work needs attention" : verdict;
  }

  private void print(String title, JsonNode findings, Console console) {
    if (!findings.isEmpty()) {
      console.print("");
      console.print(title);
      for (JsonNode finding : findings) {
        console.print("  " + finding.path("what").asText());
        console.print("    -> " + mesh.withAddress(finding.path("remedy").asText()));
      }
    }
  }

  private static void print(JsonNode all, String protocol, List<String> fields, Console console) {
    List<JsonNode> groups =
        all.valueStream()
            .filter(it -> it.path("protocol").asText().equalsIgnoreCase(protocol))
            .toList();
    if (groups.isEmpty()) {
      return;
    }
    Table table = new Table(cells(protocol + " group", fields.stream(), "others"));
    for (JsonNode group : groups) {
      String name = nameOf(group, groups);
      table.row(
          (Object[])
              cells(
                  name,
                  fields.stream().map(field -> TaskText.orDash(group.path(field))),
                  others(group)));
    }
    console.print("");
    table.lines().forEach(console::print);
  }

  /** Returns a group's name or number. Several ledgers share a name, so they get both. */
  private static String nameOf(JsonNode group, List<JsonNode> all) {
    String number = group.path("group").asText();
    String name = group.path("name").asText(number);
    boolean isShared = all.stream().filter(it -> it.path("name").asText().equals(name)).count() > 1;
    return isShared ? "%s (%s)".formatted(name, number) : name;
  }

  private static void printShards(JsonNode peers, Console console) {
    if (!peers.isEmpty()) {
      Table table = new Table("shards at", "ledgers", "hash", "schedules");
      for (JsonNode peer : peers) {
        table.row(
            peer.path("peer").asText(),
            peer.path("ledgers").asInt(),
            peer.path("hash").asInt(),
            peer.path("schedules").asInt());
      }
      console.print("");
      table.lines().forEach(console::print);
    }
  }

  /** Prints the feature level, and how many peers run each build. */
  private void printUpgrade(JsonNode upgrade, Console console) {
    String hold = upgrade.path("held").asBoolean() ? ", held until 'mesh upgrade --release'" : "";
    console.print("level   " + upgrade.path("level") + mesh.withAddress(hold));
    Map<String, Integer> counts = new TreeMap<>();
    upgrade
        .path("peers")
        .forEach(it -> counts.merge(it.path("build").asText("not reported"), 1, Integer::sum));
    List<String> builds = new ArrayList<>();
    counts.forEach(
        (build, count) -> builds.add("%s (%s)".formatted(build, Plural.of(count, "peer"))));
    console.print("builds  " + String.join(", ", builds));
  }

  private static String[] cells(String first, Stream<String> middle, String last) {
    return Stream.of(Stream.of(first), middle, Stream.of(last))
        .flatMap(it -> it)
        .toArray(String[]::new);
  }

  /**
   * Lists the members other than the leader or primary, and notes anything unusual about each
   * member.
   */
  private static String others(JsonNode group) {
    List<String> others = new ArrayList<>();
    for (JsonNode member : group.path("members")) {
      if (!member.path("id").equals(group.path(group.has("primary") ? "primary" : "leader"))) {
        String role = member.path("voter").asBoolean() ? "" : " learner";
        String silence = member.path("reachable").asBoolean() ? "" : " silent";
        String damage = member.path("role").asText().equals("unreadable") ? " unreadable" : "";
        others.add(member.path("id").asText() + role + silence + damage);
      }
    }
    return String.join(", ", others);
  }
}
