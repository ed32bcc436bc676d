package dev.mesh.cli.task;

import dev.mesh.cli.client.ClientOptions;
import dev.mesh.client.ClientException;
import dev.mesh.client.operator.RemoteOperator;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.task.BuiltInKinds;
import dev.mesh.task.TaskSearch;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The lists that an export reads. No task is taken from two of them. They name no status, because a
 * task that changes its status could slip between two lists.
 *
 * @param level the feature level of the mesh
 */
record ExportPlan(int level, List<Part> parts) {

  /**
   * One list. A team's workers run its kinds for any owner, so the export needs those tasks, too.
   */
  record Part(TaskSearch search, boolean isOfAnyOwner, Predicate<String> wantsKind) {}

  /**
   * Asks the mesh what the caller can see. Without {@code kinds}, all but the built-in kinds are
   * wanted.
   */
  static ExportPlan read(ClientOptions mesh, List<String> kinds) {
    RemoteOperator operator = mesh.operator();
    Optional<Integer> level =
        ClientException.unless("forbidden", () -> operator.upgrade().value().level());
    if (level.isPresent()) {
      return new ExportPlan(level.get(), partsOf(kinds, List.of()));
    }
    Optional<List<String>> ofTeam = ClientException.unless("forbidden", operator::kinds);
    if (ofTeam.isPresent()) {
      return new ExportPlan(operator.overview().value().level(), partsOf(kinds, ofTeam.get()));
    }
    mesh.console()
        .report(
            "mesh: the export lacks the tasks that other teams have started; they need a token of the whole team, and a peer of 0.6 or later");
    return new ExportPlan(Behaviour.SCOPES.level(), partsOf(kinds, List.of()));
  }

  private static List<Part> partsOf(List<String> wanted, List<String> ofTeam) {
    Stream<Part> byKind =
        (wanted.isEmpty() ? ofTeam : wanted)
            .stream()
                .distinct()
                .map(kind ->
                    new Part(TaskSearch.all().kind(kind), ofTeam.contains(kind), any -> true));
    Part rest =
        new Part(TaskSearch.all(), false, kind -> !isOfPeers(kind) && !ofTeam.contains(kind));
    return (wanted.isEmpty() ? Stream.concat(byKind, Stream.of(rest)) : byKind).toList();
  }

  static boolean isOfPeers(String kind) {
    return BuiltInKinds.has(kind) || kind.startsWith("mesh.");
  }
}
