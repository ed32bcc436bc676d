package dev.mesh.cli;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.cli.client.AlertText;
import dev.mesh.cli.client.BacklogText;
import dev.mesh.cli.client.ClientOptions;
import dev.mesh.cli.client.Console;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.client.Pause;
import dev.mesh.cli.client.Table;
import dev.mesh.client.ClientException;
import dev.mesh.client.Reply;
import dev.mesh.client.operator.Alert;
import dev.mesh.client.operator.GroupInfo;
import dev.mesh.client.operator.Health;
import dev.mesh.client.operator.PeerInfo;
import dev.mesh.client.operator.RemoteOperator;
import dev.mesh.client.operator.Status;
import dev.mesh.client.operator.Status.Findings;
import dev.mesh.client.operator.Upgrade;
import dev.mesh.client.operator.WorkOverview;
import dev.mesh.protocols.Plural;
import dev.mesh.protocols.directory.Diagnosis.Finding;
import dev.mesh.task.TaskCounts;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * {@code mesh status}: reports whether the mesh works, what is wrong, and whether one more peer can
 * safely stop.
 */
@Command(
    name = "status",
    description = {
      "Report whether the mesh works, what is wrong and how to fix it, and whether one more peer"
          + " can safely be stopped.",
      "With a team's token: report the counts and the alerts of the team's work.",
      "Exit code 0: healthy, 1: degraded, 3: no quorum."
    })
final class StatusCommand implements Callable<Integer> {
  private static final Map<String, Integer> EXIT_CODES =
      Map.of(Findings.HEALTHY, ExitCode.DONE, Findings.DEGRADED, ExitCode.FAILED);

  private static final List<String> NOT_COUNTED =
      List.of("tasks   not counted: a ledger has not answered");

  private static final long WATCH_PAUSE_MILLIS = 2_000;

  @Mixin private ClientOptions mesh;

  @Option(names = "--watch", description = "Report again every 2 seconds, until Ctrl-C.")
  private boolean watch;

  @Override
  public Integer call() {
    RemoteOperator client = mesh.operator();
    return watch ? watch(client, mesh.console()) : report(client, mesh.console());
  }

  /**
   * Reports until the output is closed. Continues while no peer answers, for example during a
   * restart.
   */
  private int watch(RemoteOperator client, Console console) {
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

  /**
   * The answers of one report. A peer that starts has no status, upgrade or groups.
   *
   * @param peers all peers that have not left
   */
  private record Report(
      Reply<Health> health,
      List<PeerInfo> peers,
      Optional<Reply<Status>> status,
      Optional<Reply<Upgrade>> upgrade,
      Optional<List<Reply<GroupInfo>>> groups) {

    static Report read(RemoteOperator client) {
      Reply<Health> health = client.health();
      List<PeerInfo> peers =
          client.peers().stream()
              .map(Reply::value)
              .filter(it -> !it.status().equals(PeerInfo.LEFT))
              .toList();
      Optional<Reply<Status>> status = ifPossible(client::status);
      // A peer whose ledger has stalled never ends its start, so it must report all the same.
      boolean isStalled =
          status.stream()
              .flatMap(it -> it.value().alerts().listed().stream())
              .anyMatch(it -> it.type().equals(Alert.STALLED_LEDGER));
      return health.value().status().equals(Health.STARTING) && !isStalled
          ? new Report(health, peers, Optional.empty(), Optional.empty(), Optional.empty())
          : new Report(
              health, peers, status, ifPossible(client::upgrade), ifPossible(client::groups));
    }

    private static <T> Optional<T> ifPossible(Supplier<T> request) {
      try {
        return Optional.of(request.get());
      } catch (ClientException e) {
        return Optional.empty();
      }
    }

    Optional<Findings> findings() {
      return status.map(it -> it.value().findings());
    }

    /** The failure detector takes seconds to suspect a peer, so its word alone is not enough. */
    long peersUp() {
      Optional<List<String>> answering =
          findings().map(it -> it.shards().stream().map(Status.Shards::peer).toList());
      return peers.stream()
          .filter(peer -> peer.status().equals(PeerInfo.UP))
          .filter(peer -> answering.map(ids -> ids.contains(peer.id())).orElse(true))
          .count();
    }

    Optional<String> leader() {
      return health
          .value()
          .leader()
          .or(() -> status.flatMap(any -> groups).flatMap(StatusCommand::directoryLeader));
    }

    JsonNode json() {
      ObjectNode json = (ObjectNode) health.json();
      json.put("peersUp", peersUp()).put("peers", peers.size());
      status.ifPresent(it -> json.setAll((ObjectNode) it.json()));
      upgrade.ifPresent(it -> json.set("upgrade", it.json()));
      leader().ifPresent(it -> json.put("leader", it));
      groups.ifPresent(
          all -> json.putArray("groups").addAll(all.stream().map(Reply::json).toList()));
      return json;
    }
  }

  /** Finds the leader of Raft group 0, which a peer's health names only if it has a replica. */
  static Optional<String> directoryLeader(List<Reply<GroupInfo>> groups) {
    return groups.stream()
        .map(Reply::value)
        .filter(it -> it.protocol().equals(GroupInfo.RAFT) && it.group().equals("0"))
        .findFirst()
        .flatMap(GroupInfo::leader);
  }

  private int reportToTeam(RemoteOperator client, Console console) {
    Reply<Health> health = client.health();
    Reply<WorkOverview> work = client.overview();
    if (mesh.json()) {
      JsonNode both = ((ObjectNode) health.json()).setAll((ObjectNode) work.json());
      console.print(both);
    } else {
      beginReport(console);
      console.print("status  " + health.value().status());
      work.value().tasks().map(BacklogText::summary).orElse(NOT_COUNTED).forEach(console::print);
      AlertText.linesOf(work.value().alerts(), mesh::withAddress).forEach(console::print);
      work.value().tasks().ifPresent(it -> BacklogText.kinds(it).forEach(console::print));
    }
    return health.value().status().equals(Health.OK) ? ExitCode.DONE : ExitCode.NO_QUORUM;
  }

  private int report(RemoteOperator client, Console console) {
    if (!ClientOptions.team().text().isEmpty()) {
      return reportToTeam(client, console);
    }
    Report report = Report.read(client);
    if (mesh.json()) {
      console.print(report.json());
    } else {
      beginReport(console);
      printSummary(report, console);
      report.status().ifPresent(it -> printDetails(it.value(), console));
      report.groups().ifPresent(it -> printGroups(it, console));
    }
    return report.findings().map(it -> EXIT_CODES.get(it.verdict())).orElse(ExitCode.NO_QUORUM);
  }

  private void printSummary(Report report, Console console) {
    Health health = report.health().value();
    Optional<Status> status = report.status().map(Reply::value);
    console.print("status  " + status.map(StatusCommand::verdict).orElse(health.status()));
    console.print("peer    " + health.peer());
    String commit = health.commit().map(it -> " (" + it + ")").orElse("");
    health.version().ifPresent(version -> console.print("version " + version + commit));
    console.print("leader  " + report.leader().orElse("-"));
    console.print("peers   %s up of %s".formatted(report.peersUp(), report.peers().size()));
    report.upgrade().ifPresent(it -> printUpgrade(it.value(), console));
    status
        .map(it -> it.tasks().map(BacklogText::summary).orElse(NOT_COUNTED))
        .ifPresent(lines -> lines.forEach(console::print));
    if (!health.status().equals(Health.OK)) { // otherwise the detail is among the problems
      health.detail().ifPresent(detail -> console.print("detail  " + detail));
    }
  }

  private static String verdict(Status status) {
    String verdict = status.findings().verdict();
    if (!verdict.equals(Findings.HEALTHY)) {
      return verdict;
    } else if (status.tasks().map(it -> it.all().usedShare()).orElse(0.0)
        >= TaskCounts.Kind.NEARLY_FULL) {
      return "healthy, but the backlog is nearly full";
    }
    return status.alerts().count() > 0 ? "healthy, but the work needs attention" : verdict;
  }

  /** Prints the feature level, and how many peers run each build. */
  private void printUpgrade(Upgrade upgrade, Console console) {
    String hold = upgrade.held() ? ", held until 'mesh upgrade --release'" : "";
    console.print("level   " + upgrade.level() + mesh.withAddress(hold));
    Map<String, Integer> counts = new TreeMap<>();
    upgrade.peers().forEach(it -> counts.merge(it.build().orElse("not reported"), 1, Integer::sum));
    List<String> builds = new ArrayList<>();
    counts.forEach(
        (build, count) -> builds.add("%s (%s)".formatted(build, Plural.of(count, "peer"))));
    console.print("builds  " + String.join(", ", builds));
  }

  private void printDetails(Status status, Console console) {
    Findings findings = status.findings();
    print("problems", findings.problems(), console);
    print("warnings", findings.warnings(), console);
    AlertText.lines(status, mesh::withAddress).forEach(console::print);
    console.print("");
    console.print(
        "safe to stop one more peer: "
            + findings.notSafeBecause().map(why -> "no, because " + why).orElse("yes"));
    status.tasks().ifPresent(it -> BacklogText.kinds(it).forEach(console::print));
    Table shards = new Table("shards at", "ledgers", "hash", "schedules");
    findings.shards().forEach(it -> shards.row(it.peer(), it.ledgers(), it.hash(), it.schedules()));
    printUnlessEmpty(shards, console);
  }

  private void print(String title, List<Finding> findings, Console console) {
    if (!findings.isEmpty()) {
      console.print("");
      console.print(title);
      for (Finding finding : findings) {
        console.print("  " + finding.what());
        console.print("    -> " + mesh.withAddress(finding.remedy()));
      }
    }
  }

  private static void printGroups(List<Reply<GroupInfo>> answers, Console console) {
    List<GroupInfo> all = answers.stream().map(Reply::value).toList();
    Table raft = new Table("Raft group", "leader", "term", "commit", "applied", "lag", "others");
    Table pbft =
        new Table("pBFT group", "primary", "view", "commit", "applied", "tolerates", "others");
    for (GroupInfo it : all) {
      if (it.protocol().equals(GroupInfo.RAFT)) {
        raft.row(row(it, all, it.leader(), it.term(), it.lag()));
      } else if (it.protocol().equals(GroupInfo.PBFT)) {
        pbft.row(row(it, all, it.primary(), it.view(), it.tolerates()));
      }
    }
    printUnlessEmpty(raft, console);
    printUnlessEmpty(pbft, console);
  }

  private static Object[] row(
      GroupInfo group,
      List<GroupInfo> all,
      Optional<String> head,
      Optional<Long> epoch,
      Optional<Long> margin) {
    List<String> cells = new ArrayList<>(List.of(nameOf(group, all)));
    Stream.of(head, epoch, group.commit(), group.applied(), margin)
        .forEach(it -> cells.add(it.map(Object::toString).orElse("-")));
    cells.add(
        group.members().stream()
            .filter(it -> !head.equals(Optional.of(it.id())))
            .map(StatusCommand::describe)
            .collect(Collectors.joining(", ")));
    return cells.toArray();
  }

  /** Returns a group's name or number. Several ledgers share a name, so they get both. */
  private static String nameOf(GroupInfo group, List<GroupInfo> all) {
    Stream<GroupInfo> namesakes =
        all.stream()
            .filter(it -> it.name().equals(group.name()) && it.protocol().equals(group.protocol()));
    String number = namesakes.count() > 1 ? " (" + group.group() + ")" : "";
    return group.name().map(name -> name + number).orElse(group.group());
  }

  /** Names a member, and notes anything unusual about it. */
  private static String describe(GroupInfo.Member member) {
    return member.id()
        + (member.voter() ? "" : " learner")
        + (member.reachable() ? "" : " silent")
        + (member.role().equals(Optional.of("unreadable")) ? " unreadable" : "");
  }

  private static void printUnlessEmpty(Table table, Console console) {
    if (table.lines().size() > 1) {
      console.print("");
      table.lines().forEach(console::print);
    }
  }
}
