package dev.mesh.http;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import dev.mesh.client.Urls;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.Json;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.body.Response;
import dev.mesh.http.json.TaskJson;
import dev.mesh.http.route.Call;
import dev.mesh.http.route.ScopeRule;
import dev.mesh.protocols.DurationText;
import dev.mesh.task.TaskPage;
import dev.mesh.task.TaskSearch;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.Tasks;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/** The list of {@code GET /v1/tasks}: reads the search from the query, and writes a page. */
final class TaskListRoute {
  private static final String WITHOUT_CHILDREN = "withoutChildren";
  private static final String STUCK = "stuck";
  private static final String ANY_OWNER = "anyOwner";
  private static final Set<String> PARAMETERS =
      Set.of(
          "status",
          "kind",
          "group",
          "idPrefix",
          "tag",
          "withState",
          STUCK,
          ANY_OWNER,
          WITHOUT_CHILDREN,
          "since",
          "until",
          "newestFirst",
          "limit",
          "after",
          "ids");

  private TaskListRoute() {}

  /** Returns the names of the list's query parameters, and one more name. */
  static String[] parametersWith(String other) {
    return Stream.concat(PARAMETERS.stream(), Stream.of(other)).toArray(String[]::new);
  }

  /** Returns the rule that keeps a list to a team's ids, or to one of its kinds. */
  static ScopeRule ruleOf(Call request) {
    if (!isOfAnyOwner(request)) {
      return ScopeRule.listing("idPrefix");
    }
    return (call, scope) -> {
      scope.checkWholeTeam().checkClaim(call.parameter("kind").orElseThrow());
      if (call.flag(WITHOUT_CHILDREN).orElse(false)) {
        throw Problem.invalid(
            "your token cannot look for the parents of other teams' tasks; leave out 'withoutChildren' or 'anyOwner'");
      }
      return CompletableFuture.completedStage(call);
    };
  }

  private static boolean isOfAnyOwner(Call call) {
    boolean isWanted = call.flag(ANY_OWNER).orElse(false);
    if (isWanted && call.parameter("kind").isEmpty()) {
      throw Problem.invalid("'anyOwner' lists the tasks of one kind; add 'kind'");
    }
    return isWanted;
  }

  /** Answers a request for a list. */
  static CompletionStage<Response> list(
      Call call, Tasks tasks, Instant now, BooleanSupplier isReadOnly) {
    TaskSearch search = read(call, now);
    boolean hidesChildren = call.flag(WITHOUT_CHILDREN).orElse(false);
    String filters = Urls.withoutChildren(hidesChildren) + Urls.anyOwner(isOfAnyOwner(call));
    if (call.flag(STUCK).orElse(false)) {
      if (hidesChildren) {
        throw Problem.invalid(
            "a list of stuck tasks hides no children; leave out 'withoutChildren'");
      }
      return tasks
          .searchStuck(search)
          .thenApply(page -> write(page, search, Urls.onlyStuck(true), isReadOnly.getAsBoolean()));
    }
    return (hidesChildren
            ? ChildFilter.search(tasks, search, ChildFilter.MAX_HIDDEN)
            : tasks.search(search))
        .thenApply(page -> write(page, search, filters, isReadOnly.getAsBoolean()));
  }

  private static TaskSearch read(Call call, Instant now) {
    Json.refuseUnknownParameters(call.query(), PARAMETERS);
    TaskSearch search =
        new TaskSearch(
            call.parameter("status").map(TaskStatus::parse),
            call.parameter("kind"),
            call.parameter("group"),
            call.parameter("idPrefix"),
            new TaskSearch.Span(time(call, "since", now), time(call, "until", now)),
            call.flag("newestFirst").orElse(false),
            call.number("limit", 1, Tasks.MAX_LIST)
                .map(Long::intValue)
                .orElse(TaskSearch.all().limit()),
            call.parameter("after"));
    for (String tag : call.query().getOrDefault("tag", List.of())) {
      String[] parts = tag.split("=", 2);
      if (parts.length < 2) {
        throw Problem.invalid(
            "the tag '%.100s' has no value; write it like tag=customer=ada".formatted(tag));
      }
      search = search.tag(parts[0], parts[1]);
    }
    return call.flag("withState").orElse(false) ? search.withState() : search;
  }

  /** Reads a time, or a duration before {@code now}. */
  private static Optional<Instant> time(Call call, String name, Instant now) {
    // The plus sign of an offset arrives as a space.
    Optional<String> text = call.parameter(name).map(it -> it.replace(' ', '+'));
    try {
      return text.map(
          it -> DurationText.parse(it).map(now::minus).orElseGet(() -> Instant.parse(it)));
    } catch (DateTimeException | ArithmeticException e) {
      throw Problem.invalid(
          "'%s' must be a duration before now like 2h, or a time like 2030-01-31T12:00:00Z, not \"%.100s\""
              .formatted(name, call.parameter(name).orElseThrow()));
    }
  }

  private static Response write(
      TaskPage page, TaskSearch search, String filters, boolean isReadOnly) {
    ArrayNode json = JsonNodeFactory.instance.arrayNode();
    page.tasks().forEach(task -> json.add(TaskJson.writeListed(task)));
    boolean isStale = isReadOnly || page.tasks().stream().anyMatch(task -> task.view().stale());
    Response response = JsonResponses.markStale(isStale, JsonResponses.ok(json));
    return page.next()
        .map(cursor -> Urls.tasks(search.after(cursor)) + filters)
        .map(path -> JsonResponses.withNextPage(response, path))
        .orElse(response);
  }
}
