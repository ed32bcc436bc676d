package dev.mesh.cli.coordination;

import com.fasterxml.jackson.databind.node.ArrayNode;
import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.ClientOptions;
import dev.mesh.cli.client.Console;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.client.Table;
import dev.mesh.client.RemoteDecisions;
import dev.mesh.client.Reply;
import dev.mesh.persistence.Durations;
import dev.mesh.protocols.Plural;
import dev.mesh.protocols.decision.Decision.Status;
import dev.mesh.wire.DecisionJson.Decision;
import java.time.Duration;
import java.util.Collections;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.BiConsumer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mesh decision}: shows one decision, or lists all. */
@Command(
    name = "decision",
    description = "Show a decision with its votes. Without an id, list the decisions.")
public final class DecisionCommand implements Callable<Integer> {
  private static final Duration LONGEST_REQUEST = Duration.ofSeconds(30);

  @Mixin private ClientOptions mesh;

  @Parameters(arity = "0..1", paramLabel = "ID", description = "The decision.")
  private String id;

  @Option(
      names = "--wait",
      paramLabel = "DURATION",
      description =
          "Wait for the outcome. Exit codes: 0 approved, 1 rejected or expired, 4 still open.")
  private Duration wait;

  @Option(
      names = "--voter",
      paramLabel = "NAME",
      description = "List only the open decisions that wait for this voter.")
  private String voter;

  @Override
  public Integer call() {
    if (id == null) {
      list();
      return ExitCode.DONE;
    }
    if (voter != null) {
      throw CliException.wrongUsage("--voter selects among all decisions; leave out the id");
    }
    Reply<Decision> decision = await(wait == null ? Duration.ZERO : wait);
    mesh.print(decision.json(), details(decision.value()));
    Status status = decision.value().status();
    if (wait == null || status == Status.APPROVED) {
      return ExitCode.DONE;
    }
    return status == Status.OPEN ? ExitCode.TIMED_OUT : ExitCode.FAILED;
  }

  private Reply<Decision> await(Duration time) {
    RemoteDecisions decisions = new RemoteDecisions(mesh.client(time));
    long startNanos = System.nanoTime();
    Duration rest = time;
    Reply<Decision> decision;
    do {
      decision = decisions.await(id, Durations.min(rest, LONGEST_REQUEST));
      rest = time.minusNanos(System.nanoTime() - startNanos);
    } while (decision.value().status() == Status.OPEN && !rest.isNegative());
    return decision;
  }

  private void list() {
    if (wait != null) {
      throw CliException.wrongUsage("--wait needs the id of a decision");
    }
    Table table = new Table("decision", "type", "proposed", "status");
    ArrayNode json = Console.MAPPER.createArrayNode();
    for (Reply<Decision> reply :
        new RemoteDecisions(mesh.client()).list(Optional.ofNullable(voter))) {
      Decision it = reply.value();
      table.row(it.id(), it.type().orElse("-"), it.proposed(), summary(it));
      json.add(reply.json());
    }
    mesh.print(json, String.join("\n", table.lines()));
  }

  static String summary(Decision decision) {
    return "%s: %d yes, %d no, of %s"
        .formatted(
            decision.status().name().toLowerCase(Locale.ROOT),
            Collections.frequency(decision.votes().values(), true),
            Collections.frequency(decision.votes().values(), false),
            Plural.of(decision.voters().size(), "voter"));
  }

  private static String details(Decision decision) {
    StringBuilder text = new StringBuilder(summary(decision));
    BiConsumer<String, Object> line =
        (name, value) -> text.append("\n%-9s  %s".formatted(name, value));
    decision.type().ifPresent(it -> line.accept("type", it));
    line.accept("body", decision.body());
    line.accept("threshold", decision.threshold());
    line.accept("deadline", decision.deadline());
    decision.delivery().ifPresent(it -> line.accept("delivery", it));
    decision.note().ifPresent(it -> line.accept("note", it));
    decision.votes().forEach((name, approves) -> line.accept(approves ? "yes" : "no", name));
    return text.toString();
  }
}
