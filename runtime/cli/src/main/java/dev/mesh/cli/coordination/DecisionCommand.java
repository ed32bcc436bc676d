package dev.mesh.cli.coordination;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.ClientOptions;
import dev.mesh.cli.client.DurationConverter;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.client.Table;
import dev.mesh.client.MeshClient;
import dev.mesh.client.Urls;
import dev.mesh.persistence.Durations;
import dev.mesh.protocols.Plural;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mesh decision}: shows one decision, or lists all. */
@Command(
    name = "decision",
    mixinStandardHelpOptions = true,
    description = "Show a decision with its votes. Without an id, list the decisions.")
public final class DecisionCommand implements Callable<Integer> {
  private static final Duration LONGEST_REQUEST = Duration.ofSeconds(30);

  @Mixin private ClientOptions mesh;

  @Parameters(arity = "0..1", paramLabel = "ID", description = "The decision.")
  private String id;

  @Option(
      names = "--wait",
      paramLabel = "DURATION",
      converter = DurationConverter.class,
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
    JsonNode decision = wait == null ? mesh.client().get(path(id)) : awaitOutcome();
    mesh.print(decision, details(decision));
    if (wait == null || status(decision).equals("approved")) {
      return ExitCode.DONE;
    }
    return status(decision).equals("open") ? ExitCode.TIMED_OUT : ExitCode.FAILED;
  }

  private JsonNode awaitOutcome() {
    MeshClient client = mesh.client(wait);
    long startNanos = System.nanoTime();
    Duration rest = wait;
    JsonNode decision;
    do {
      Duration next = Durations.min(rest, LONGEST_REQUEST);
      decision = client.get(path(id) + "?wait=" + next, next);
      rest = wait.minusNanos(System.nanoTime() - startNanos);
    } while (status(decision).equals("open") && !rest.isNegative());
    return decision;
  }

  private void list() {
    if (wait != null) {
      throw CliException.wrongUsage("--wait needs the id of a decision");
    }
    String query = voter == null ? "" : "?voter=" + Urls.encode(voter);
    JsonNode all = mesh.client().get("/v1/decisions" + query);
    Table table = new Table("decision", "type", "proposed", "status");
    all.forEach(
        it ->
            table.row(
                it.path("id").asText(),
                it.path("type").asText("-"),
                it.path("proposed").asText(),
                summary(it)));
    mesh.print(all, String.join("\n", table.lines()));
  }

  static String path(String id) {
    return "/v1/decisions/" + Urls.encode(id);
  }

  private static String status(JsonNode decision) {
    return decision.path("status").asText();
  }

  static String summary(JsonNode decision) {
    JsonNode votes = decision.path("votes");
    long yes = votes.valueStream().filter(JsonNode::asBoolean).count();
    return "%s: %d yes, %d no, of %s"
        .formatted(
            status(decision),
            yes,
            votes.size() - yes,
            Plural.of(decision.path("voters").size(), "voter"));
  }

  private static String details(JsonNode decision) {
    List<String> lines = new ArrayList<>(List.of(summary(decision)));
    for (String field : List.of("type", "body", "threshold", "deadline", "delivery", "note")) {
      if (decision.has(field)) {
        lines.add("%-9s  %s".formatted(field, decision.path(field).asText()));
      }
    }
    decision
        .path("votes")
        .forEachEntry(
            (voter, approves) ->
                lines.add("%-9s  %s".formatted(approves.asBoolean() ? "yes" : "no", voter)));
    return String.join("\n", lines);
  }
}
