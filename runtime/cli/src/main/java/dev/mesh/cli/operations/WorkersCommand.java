package dev.mesh.cli.operations;

import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.ClientOptions;
import dev.mesh.cli.client.PlainText;
import dev.mesh.cli.client.Table;
import dev.mesh.client.Reply;
import dev.mesh.client.operator.KindDemand;
import dev.mesh.client.operator.WorkerList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code mesh workers}: lists the peers and programs that run tasks, or drains one of them. */
@Command(
    name = "workers",
    description =
        "List the peers and programs that run tasks, with their load and failures, and the slots that each kind needs. Or drain a worker.")
public final class WorkersCommand implements Runnable {
  private static final int MAX_NAMES = 6;

  @Mixin private ClientOptions mesh;

  @Option(
      names = "--drain",
      paramLabel = "WORKER",
      description =
          "Keep new tasks away from one program (NAME@INSTANCE), from all programs with a NAME, or from the peer with this id.")
  private String drained;

  @Option(names = "--undo", description = "With --drain: give the worker new tasks again.")
  private boolean undo;

  @Override
  public void run() {
    if (drained == null && !undo) {
      Reply<WorkerList> list = mesh.operator().workers();
      mesh.print(list.json(), describe(list.value()));
    } else if (drained == null || drained.isEmpty()) {
      throw CliException.wrongUsage("no worker is named; give --drain WORKER");
    } else {
      mesh.print(mesh.operator().drainWorker(drained, !undo));
    }
  }

  private String describe(WorkerList list) {
    return Stream.of(
            list.workers().isEmpty() ? "the mesh knows no worker" : workers(list),
            failures(list),
            demand(list),
            drains(list),
            list.truncated()
                ? "some workers or kinds are left out, because there are too many"
                : "")
        .filter(it -> !it.isEmpty())
        .collect(Collectors.joining("\n\n"));
  }

  private static String workers(WorkerList list) {
    Table table =
        new Table(
            "worker",
            "type",
            "state",
            "load",
            "cpu",
            "failures",
            "reputation",
            "capabilities",
            "kinds");
    for (WorkerList.Worker it : list.workers()) {
      table.row(
          it.id(),
          it.outside() ? "program" : "peer",
          it.outside() && it.state().equals("absent")
              ? "absent for " + it.silentFor().toSeconds() + " s"
              : it.state(),
          it.running() + " of " + it.slots(),
          it.cpuPercent().map(cpu -> cpu + "%").orElse("-"),
          it.failures() + " of " + it.tries(),
          PlainText.format("%.2f", it.reputation()),
          some(it.capabilities()),
          some(it.kinds().stream().map(WorkerList.Kind::kind).toList()));
    }
    return unlessEmpty(table);
  }

  private static String failures(WorkerList list) {
    Table table = new Table("failures at", "kind", "state", "failures", "last error");
    for (WorkerList.Worker worker : list.workers()) {
      for (WorkerList.Kind it : worker.kinds()) {
        if (it.failures() > 0) {
          table.row(
              worker.id(),
              it.kind(),
              it.health().equals("working") ? "not resting" : it.health(),
              it.failures() + " of " + it.tries(),
              it.lastError().orElse("-"));
        }
      }
    }
    return unlessEmpty(table);
  }

  private static String demand(WorkerList list) {
    Table table =
        new Table(
            "kind", "capabilities", "running", "due", "needs slots", "has slots", "why tasks wait");
    for (KindDemand kind : list.demand()) {
      for (KindDemand.Part it : kind.byCapabilities()) {
        table.row(
            kind.kind(),
            some(it.capabilities()),
            it.running(),
            it.due(),
            it.slotsNeeded() + (kind.atLeast() ? " or more" : ""),
            it.slots(),
            it.why().orElse("-"));
      }
    }
    return unlessEmpty(table);
  }

  private String drains(WorkerList list) {
    if (list.drains().isEmpty()) {
      return "";
    }
    String names =
        list.drains().stream()
            .map(it -> it.worker() + (it.gone() ? " (gone)" : ""))
            .collect(Collectors.joining(", "));
    return "drained: "
        + names
        + mesh.withAddress("\n'mesh workers --drain WORKER --undo' ends a drain");
  }

  private static String some(List<String> names) {
    if (names.size() > MAX_NAMES) {
      return "%s and %s more"
          .formatted(some(names.subList(0, MAX_NAMES)), names.size() - MAX_NAMES);
    }
    return names.isEmpty() ? "-" : String.join(",", names);
  }

  private static String unlessEmpty(Table table) {
    List<String> lines = table.lines();
    return lines.size() > 1 ? String.join("\n", lines) : "";
  }
}
