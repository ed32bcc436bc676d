package dev.mesh.teams;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.teams.SecurePeer.Line;
import dev.mesh.teams.Table.Row;
import dev.mesh.teams.User.Answer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** Sends each row of {@code scopes.txt}, and checks the answer and the audit log. */
@Tag("lane2")
@Isolated("the audit loggers are global")
class ScopeTableTest {
  private static final Pattern PLACEHOLDER = Pattern.compile("<(\\w+)>|\\((\\w+)\\)");

  /** The names that a token with --only-kinds shares with the rest of its team. */
  private static final Pattern SHARED =
      Pattern.compile("<(key|group|tenant|limit|swarm|path)>|voters: ");

  @TempDir private static Path folder;
  private static SecurePeer peer;
  private static ServerSocket receiver;
  private static Table table;
  private static Description description;

  private final List<String> failures = new ArrayList<>();
  private User user;
  private boolean isLimited;
  private Things own;

  @BeforeAll
  static void start() throws IOException {
    peer = new SecurePeer(folder, "");
    receiver = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
    table = new Table();
    description = new Description(peer.admin);
  }

  @AfterAll
  static void stop() throws IOException {
    receiver.close();
    peer.close();
  }

  @Test
  void everyOperationToolParameterAndFieldHasARow() {
    assertEquals(Set.of(), description.missingIn(table));
  }

  @Test
  void aTeamReachesOnlyItsOwnNames() {
    actAs("alpha", false);
    runAgainst("zebra1", false);
  }

  @Test
  void aLimitedTokenReachesNothingOfAnotherTeam() {
    actAs("beta", true);
    runAgainst("zebra2", false);
  }

  @Test
  void aLimitedTokenReachesNoOtherKindOfItsTeam() {
    actAs("gamma", true);
    runAgainst("gamma", true);
  }

  @Test
  void aFollowedPathHasOneLineForEachRefusedTask() {
    actAs("delta", false);
    String mine = own.get("task");
    peer.takeLines();
    user.live(
        "/v1/tasks?ids=zebra3.a,zebra3.b," + mine,
        answer -> {
          user.send("DELETE", "/v1/tasks/" + mine, "");
          return answer.text().contains("\"cancelled\"");
        });
    assertEquals(
        2, peer.takeLines().stream().filter(it -> it.field("outcome").equals("forbidden")).count());
  }

  private void actAs(String team, boolean limited) {
    String scope = "team: %s, mayNotify: [localhost]".formatted(team);
    User whole = peer.token(team + "-app", scope);
    String kinds = ", onlyKinds: [%s.own-kind, %s.own-idle]".formatted(team, team);
    isLimited = limited;
    user = limited ? peer.token(team + "-worker", scope + kinds) : whole;
    own = new Things(whole, user, team, "own", receiver.getLocalPort());
  }

  private void runAgainst(String team, boolean isSameTeam) {
    User other = peer.token(Things.FOREIGN + "-of-" + team, "team: " + team);
    Things theirs =
        new Things(other, other, team, Things.FOREIGN, receiver.getLocalPort()).makeAll(peer.admin);
    Things absent = new Things(other, other, team, Things.ABSENT, receiver.getLocalPort());
    List<String> before = theirs.snapshot();
    String operation = "";
    for (Row row : table.rows) {
      if (!description.takes(row) || (isSameTeam && SHARED.matcher(row.toString()).find())) {
        continue;
      }
      if (!operation.equals(description.operationOf(row))) {
        before = checkUnchanged(operation, before, theirs);
        operation = description.operationOf(row);
      }
      attempt("others: " + row, () -> checkForeign(row, theirs, isSameTeam ? theirs : absent));
      if (row.hasSuccess() && !isSameTeam) {
        attempt("own: " + row, () -> checkOwn(row));
      }
    }
    table.refused.forEach(it -> attempt(it, () -> checkRefused(it)));
    table.open.forEach(it -> attempt(it, () -> assertUnmarked(call(it).text())));
    checkUnchanged(operation, before, theirs);
    if (!isSameTeam) {
      assertEquals(1, other.tool("read_messages", "").ok().path("messages").size());
    }
    assertTrue(
        failures.isEmpty(), () -> failures.size() + " fail:\n" + String.join("\n", failures));
  }

  private List<String> checkUnchanged(String operation, List<String> before, Things theirs) {
    List<String> now = theirs.snapshot();
    for (int i = 0; i < now.size(); i++) {
      if (!now.get(i).equals(before.get(i))) {
        failures.add(
            "%s has changed %.300s to %.300s".formatted(operation, before.get(i), now.get(i)));
      }
    }
    return now;
  }

  private void attempt(String what, Runnable check) {
    try {
      check.run();
    } catch (AssertionError e) {
      failures.add("%s%n    %.400s".formatted(what, e.getMessage()));
    }
  }

  private void checkForeign(Row row, Things theirs, Things absent) {
    String expected = isLimited && row.needsTeam() ? "forbidden" : row.outcome();
    Request request = new Request(row, theirs);
    Answer answer = request.send();
    boolean failsChild = row.hasChild() && expected.equals("forbidden");
    boolean lacksCode = row.isMcp() && answer.status() != 403;
    answer.is(failsChild || expected.equals("ok") ? "ok" : lacksCode ? "refused" : expected);
    assertUnmarked(request.withoutNames(answer.text() + answer.headers()));
    checkLinesOfRefusal(row, expected, request.lines);
    if (row.toString().contains("(held)") && answer.outcome().equals("ok")) {
      String task = "/v1/tasks/" + request.mine.get("held");
      String seen = user.get(task + "/history").text() + user.get(task).text();
      assertUnmarked(request.withoutNames(seen));
      assertEquals(failsChild, seen.contains("your token"), seen);
    }
    if (!answer.outcome().equals("ok") && !absent.equals(theirs)) {
      Request same = new Request(row, absent);
      assertEquals(request.withoutNames(answer.text()), same.withoutNames(same.send().text()));
    }
    if (!row.isMcp() && row.path().contains("<")) {
      assertEquals(answer.text(), request.sendSafeForm().text());
    }
    if (row.method().equals("GET") && !row.target().contains("watch")) {
      Answer live = user.live(request.target);
      assertUnmarked(request.withoutNames(live.text()));
      if (!live.text().contains("cannot be followed")) {
        live.is(answer.outcome());
        checkLinesOfRefusal(row, expected, peer.takeLines());
      }
    }
  }

  private void checkLinesOfRefusal(Row row, String expected, List<Line> lines) {
    boolean actsAsOther = row.toString().matches(".*(worker|voter|from): <.*|.*agent=<.*");
    Set<String> outcomes = actsAsOther ? Set.of(expected, "other-name") : Set.of(expected);
    long refusals = lines.stream().filter(it -> outcomes.contains(it.field("outcome"))).count();
    if (expected.equals("forbidden")) {
      assertEquals(1, refusals, lines::toString);
    } else if (!expected.equals("ok") && !row.audit().isEmpty()) {
      assertTrue(refusals > 0, lines::toString);
    }
  }

  private void checkOwn(Row row) {
    Request request = new Request(row, null);
    Answer answer = request.send();
    if (isLimited && row.needsTeam()) {
      answer.is("forbidden");
      return;
    }
    assertUnmarked(answer.is("ok").text());
    assertEquals(
        row.audit(),
        request.lines.stream().map(it -> it.isWork() ? "W" : "C").collect(Collectors.joining()),
        request.lines::toString);
    String action =
        row.body().contains("results: ")
            ? "POST /v1/tasks/{id}/result"
            : row.body().contains("running: ")
                ? "POST /v1/tasks/{id}/steps"
                : description.operationOf(row);
    for (Line line : request.lines) {
      assertEquals(action + " ok", line.field("action") + " " + line.field("outcome"));
    }
    if (row.hasChild()) {
      String history = user.get("/v1/tasks/%s/history".formatted(request.mine.get("held"))).text();
      assertTrue(history.contains("start:child:c") && !history.contains("your token"), history);
    }
  }

  private void checkRefused(String operation) {
    peer.takeLines();
    call(operation).is(operation.startsWith("tool") ? "refused" : "forbidden");
    assertEquals(
        List.of(operation + " forbidden"),
        peer.takeLines().stream()
            .map(it -> it.field("action") + " " + it.field("outcome"))
            .toList());
    if (operation.startsWith("GET")) {
      Answer live = user.live(withOwnNames(operation.substring("GET ".length())));
      assertTrue(Set.of("forbidden", "invalid").contains(live.outcome()), live::text);
    }
  }

  private Answer call(String operation) {
    String[] words = operation.split(" ", 2);
    String required =
        "id: a, entry: a, swarmId: current, to: a, message: a, agentId: a, action: "
            + (words[1].equals("memory_usage") ? "list" : "analyze");
    return words[0].equals("tool")
        ? user.tool("?tools=all", words[1], User.json(required))
        : user.send(words[0], withOwnNames(words[1]), "");
  }

  private String withOwnNames(String path) {
    return path.replaceAll("\\{\\w+}", own.get("new"));
  }

  private static void assertUnmarked(String text) {
    assertFalse(text.contains(Things.FOREIGN), text);
  }

  /** A row whose placeholders are filled in. */
  private final class Request {
    private final Row row;
    private final Things mine;
    private final Things varied;
    private final Map<String, String> sorts = new HashMap<>();
    private final String target;
    private final String body;
    private List<Line> lines = List.of();

    /**
     * @param theirs null for the token's own things
     */
    Request(Row row, Things theirs) {
      this.row = row;
      mine = own.forRow(row);
      varied = theirs == null ? mine : theirs;
      target = fill(row.target(), User::encode);
      body =
          row.hasJson()
              ? fill(
                  row.json().toString().replaceAll("\"([<(]token[>)])\"", "$1"),
                  it -> it.replace("\"", "\\\""))
              : fill(row.body(), it -> it);
    }

    private String fill(String template, UnaryOperator<String> escape) {
      return PLACEHOLDER
          .matcher(template)
          .replaceAll(it -> {
            String sort = it.group(1) == null ? it.group(2) : it.group(1);
            Things things = it.group(1) == null ? mine : varied;
            String value = things.get(sort);
            String named = sort.startsWith("large") ? things.get("hash") : value;
            if (!sort.equals("token") && !sort.equals("team")) {
              sorts.put(named.replace("\"", ""), sort);
            }
            return Matcher.quoteReplacement(escape.apply(value));
          });
    }

    /** Takes the request's own names and all numbers out of an answer. */
    String withoutNames(String text) {
      String rest = text;
      for (String name :
          sorts.keySet().stream()
              .sorted(Comparator.comparingInt(String::length).reversed())
              .toList()) {
        rest = rest.replace(name, sorts.get(name));
      }
      return rest.replaceAll("\\d+", "0");
    }

    Answer send() {
      return send(row.httpMethod(), target);
    }

    Answer sendSafeForm() {
      String[] parts = target.split("\\?", 2);
      String[] segments = parts[0].split("/", -1);
      String[] template = description.operationOf(row).split("/", -1);
      List<String> query = new ArrayList<>(List.of(parts).subList(1, parts.length));
      for (int i = 1; i < segments.length; i++) {
        if (template[i].startsWith("{")) {
          query.add("segment=" + segments[i]);
          segments[i] = "*";
        }
      }
      boolean isPosted = row.method().equals("PUT") || row.method().equals("DELETE");
      if (isPosted) {
        query.add("method=" + row.method());
      }
      return send(
          isPosted ? "POST" : row.method(),
          String.join("/", segments) + "?" + String.join("&", query));
    }

    private Answer send(String method, String to) {
      peer.takeLines();
      ObjectNode arguments = row.isMcp() ? User.json(body) : null;
      Answer answer =
          switch (row.method()) {
            case "TOOL" -> user.tool(to.substring(row.path().length()), row.path(), arguments);
            case "MCP" -> user.mcp("", to, arguments);
            case "NDJSON" -> user.send(method, to, body, "Content-Type", "application/x-ndjson");
            default -> user.send(method, to, body);
          };
      lines = peer.takeLines();
      for (Line line : lines) {
        assertEquals(user.name(), line.field("token"));
        assertFalse(line.text().contains(Things.VALUE), line::text);
        assertFalse(line.text().contains(user.token()), line::text);
        sorts.forEach((name, sort) ->
            assertFalse(sort.equals("session") && line.text().contains(name), line::text));
      }
      return answer;
    }
  }
}
