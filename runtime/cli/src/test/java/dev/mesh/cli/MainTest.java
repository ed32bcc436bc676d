package dev.mesh.cli;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.client.Release;
import dev.mesh.events.MeshEvent;
import dev.mesh.events.PeerMode;
import dev.mesh.protocols.PeerId;
import dev.mesh.task.TasksException;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MainTest extends CommandTest {
  @Test
  void submitsAndShowsATask() throws Exception {
    assertEquals(0, mesh("submit", "--kind", "echo", "--id", "a", "--payload", "hello"));
    assertEquals("a\n", printed());
    assertEquals(0, mesh("task", "a"));
    assertTrue(printed().contains("hello"));
    assertEquals(0, mesh("task", "a", "--json"));
    assertEquals("hello", json(printed()).path("result").asText());
  }

  @Test
  void readsAPayloadFromAFile() throws Exception {
    Path file = Files.writeString(folder.resolve("payload"), "from a file");
    assertEquals(0, mesh("submit", "--kind", "echo", "--payload", "@" + file, "--wait", "5s"));
    assertTrue(printed().contains("from a file"));
    Files.write(file, new byte[] {(byte) 0xfe, 1});
    assertEquals(
        0, mesh("submit", "--kind", "echo", "--payload", "@" + file, "--wait", "5s", "--json"));
    assertEquals("/gE=", json(printed()).path("resultBase64").asText());
  }

  @Test
  void waitsAndReportsTheStatusAsExitCode() {
    assertEquals(0, mesh("submit", "--kind", "echo", "--wait", "1s"));
    assertEquals(1, mesh("submit", "--kind", "fail", "--wait", "1s"));
    assertEquals(4, mesh("submit", "--kind", "later", "--id", "l", "--wait", "0s"));
    assertEquals(4, mesh("task", "l", "--wait", "1ms"));
    assertEquals(0, mesh("task", "l"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "frobnicate                             | frobnicate",
        "submit                                 | --kind",
        "submit --kind nonsense                 | nonsense",
        "submit --kind echo --retries many      | many",
        "submit --kind echo --payload @/no/file | there is no '/no/file'",
        "submit --kind echo --deadline soon     | soon",
        "task                                   | ID",
        "task a/b                               | a/b",
        "tasks --status lost                    | lost",
        "tasks --limit 0                        | --limit 0",
        "run                                    | give a file",
        "run /no/file.jsonl                     | /no/file.jsonl",
        "run --each *.none -- true              | *.none",
        "run --each *.none true                 | put -- before",
        "demo --peers 0                         | --peers 0",
        "demo --peers 2 --kill                  | --kill needs 3",
        "demo --peers 1 --break                 | --break needs 2",
        "demo --kill --break                    | choose one",
        "demo --steal --lie                     | leave out --lie",
        "demo --kill --move                     | leave out --kill",
        "demo --lie --peers 3                   | leave out --peers",
        "demo --dir /no/dir                     | /no/dir",
        "kv get a b                             | kv",
      })
  void namesWrongUsage(String line, String message) {
    assertEquals(2, mesh(line.split(" ")), err.toString());
    assertTrue(err.toString().contains(message), err.toString());
  }

  @Test
  void failsWithoutArgumentsAndPrintsHelpOnRequest() {
    assertEquals(2, execute());
    assertEquals(0, execute("--help"));
    assertTrue(printed().contains("peers"));
    assertEquals(0, execute("help", "run"));
    assertEquals(0, execute("--version"));
  }

  @Test
  void failsForAnUnknownTask() {
    assertEquals(1, mesh("task", "none"));
    assertTrue(err.toString().contains("'none'"));
    assertEquals(1, mesh("cancel", "none"));
  }

  @Test
  void cancelsOnlyATaskThatHasNotEnded() {
    mesh("submit", "--kind", "later", "--id", "l");
    assertEquals(0, mesh("cancel", "l"));
    mesh("submit", "--kind", "echo", "--id", "e");
    assertEquals(1, mesh("cancel", "e"));
    assertTrue(err.toString().contains("completed"));
  }

  @Test
  void printsListsAsTablesOrAsJsonLines() throws Exception {
    for (int i = 0; i < 3; i++) {
      mesh("submit", "--kind", "echo", "--id", "t" + i);
    }
    printed();
    assertEquals(0, mesh("tasks", "--limit", "2", "--after", "t0"));
    List<String> lines = printed().lines().toList();
    assertEquals(3, lines.size());
    assertTrue(lines.get(1).matches("t1 +echo +completed +fake +1"), lines.get(1));
    assertEquals(0, mesh("tasks", "--json"));
    lines = printed().lines().toList();
    assertEquals(List.of("t0", "t1", "t2"), ids(lines));
    assertEquals(0, mesh("tasks", "--id-prefix", "t2", "--kind", "echo", "--json"));
    assertEquals(List.of("t2"), ids(printed().lines().toList()));
    assertEquals(0, mesh("peers"));
    String peers = printed();
    assertTrue(peers.contains("cpu=0.5 queued=0"), peers);
    assertTrue(peers.contains("suspect (reported by fake)  2 ms"), peers);
  }

  @Test
  void reportsWhetherTheMeshWorks() throws Exception {
    assertEquals(0, mesh("status", "--json"));
    JsonNode status = json(printed());
    assertEquals(1, status.path("peersUp").asInt());
    assertEquals("healthy", status.path("verdict").asText());
    assertTrue(status.path("safeToStopOne").asBoolean());
    assertEquals(Release.version(), status.path("version").asText());
    peer.become(PeerMode.STARTING);
    assertEquals(3, mesh("status"));
    String starting = printed();
    assertTrue(starting.contains("waiting for 2 of 3 peers"), starting);
    assertTrue(starting.contains("\nversion " + Release.describe() + "\n"), starting);
  }

  @Test
  void reportsProblemsAndWhetherAPeerCanStop() throws Exception {
    peer.become(PeerMode.READ_ONLY);
    assertEquals(3, mesh("status"));
    String status = printed();
    assertTrue(status.contains("peers   0 up of"), "nobody has answered the diagnosis: " + status);
    assertTrue(status.contains("other does not answer\n    -> start it"), status);
    assertTrue(status.contains("the disk of fake is 90% full\n    -> make room"), status);
    assertTrue(status.contains("stop one more peer: no, because 1 of 2 peers are up"), status);
  }

  @Test
  void drainsPeersAndLetsThemLeave() throws Exception {
    assertEquals(0, mesh("drain", "other"));
    assertEquals("other is draining\n", printed());
    assertEquals(0, mesh("drain", "other", "--undo"));
    assertEquals("other is active\n", printed());
    assertEquals(4, mesh("leave", "other", "--wait", "10ms"));
    assertTrue(printed().contains("other is leaving"));
    assertEquals(0, mesh("leave", "gone"));
    assertTrue(printed().contains("gone has left the mesh"));
  }

  @Test
  void showsEachGroupInTheStatus() throws Exception {
    assertEquals(0, mesh("status"));
    List<String> lines = printed().lines().toList();
    assertEquals(
        List.of(
            "Raft group  leader  term  commit  applied  lag  others",
            "3           a       2     12      11       5    b silent, c learner",
            "words       -       -     -       -        -    b silent"),
        lines.subList(lines.size() - 3, lines.size()));
    mesh("status", "--json");
    JsonNode groups = json(printed()).path("groups");
    assertEquals("a", groups.path(0).path("leader").asText());
    assertEquals(5, groups.path(0).path("members").path(1).path("lag").asInt());
    assertTrue(groups.path(1).path("term").isMissingNode());
  }

  @Test
  void showsAndUndoesChoicesOfLeaders() throws Exception {
    assertEquals(0, execute("consensus", "leaders", "--mesh", peer.url()));
    assertEquals(
        """
        preferred zone: east
        pinned: Raft group 3 to a
        pinned: Raft group 4 to b (suspended while that peer is avoided)
        avoided: b is slow
        """,
        printed());
    assertEquals(0, execute("consensus", "unpin", "--mesh", peer.url(), "3"));
    assertEquals("unpinned 3\n", printed());
    assertEquals(0, execute("consensus", "prefer", "--mesh", peer.url(), "west"));
    assertEquals("prefers west\n", printed());
    assertEquals(0, execute("consensus", "prefer", "--mesh", peer.url(), "--undo"));
    assertEquals("prefers nothing\n", printed());
    assertEquals(2, execute("consensus", "prefer", "--mesh", peer.url()));
    assertEquals(2, execute("consensus", "prefer", "--mesh", peer.url(), "--undo", "west"));
    assertEquals(2, execute("consensus", "prefer", "--mesh", peer.url(), ""));
  }

  @Test
  void changesTheMembersOfGroups() throws Exception {
    assertEquals(0, consensus("add", "3", "d"));
    assertEquals("d in 3: voter\n", printed());
    assertEquals(4, consensus("add", "3", "slow"));
    assertEquals(0, consensus("transfer", "words", "b"));
    assertEquals(0, consensus("remove", "3", "c"));
    assertEquals(1, consensus("remove", "3", "z"));
    assertTrue(err.toString().contains("z is not a member"), err.toString());
    assertEquals(2, execute("consensus"));
  }

  @Test
  void printsEventsWithTheirTimes() {
    PeerId self = new PeerId("self");
    peer.events().record(self, new MeshEvent.ModeChanged(PeerMode.NORMAL, ""));
    peer.events()
        .record(self, new MeshEvent.PeerSuspected(new PeerId("a"), self, Optional.empty()));
    assertEquals(0, mesh("events"));
    List<String> lines = out.toString().lines().toList();
    assertTrue(
        lines.get(0).matches("\\d\\d:\\d\\d:\\d\\d\\.\\d{3}  this peer is ok"), lines.get(0));
    assertTrue(lines.get(1).endsWith("self suspects a"), lines.get(1));
    assertEquals(
        0, mesh("events", "--json", "--after", Long.toString(peer.events().latestId() - 1)));
    assertTrue(out.toString().contains("\"event\":\"peer-suspected\""), out.toString());
    assertEquals(2, mesh("events", "--after", "soon"));
  }

  private int consensus(String action, String group, String peer) {
    return execute("consensus", action, "--mesh", this.peer.url(), group, peer);
  }

  @Test
  void usesOneExitCodeForNoPeerAndNoQuorum() throws Exception {
    peer.become(PeerMode.STARTING);
    assertEquals(3, mesh("submit", "--kind", "echo"));
    peer.become(PeerMode.NORMAL);
    peer.fakeTasks().failWith(new TasksException(TasksException.Code.READ_ONLY, "no majority"));
    assertEquals(3, mesh("submit", "--kind", "echo"));
    assertTrue(err.toString().contains("no majority"));
    assertEquals(3, execute("peers", "--mesh", unusedAddress()));
    assertTrue(err.toString().contains("mesh up"));
  }

  @Test
  void skipsAPeerThatIsDown() throws Exception {
    assertEquals(0, execute("peers", "--mesh", unusedAddress() + "," + peer.url()));
  }

  @Test
  void reportsTheAnswerOfEachPeer() throws Exception {
    peer.fakeTasks().failWith(new TasksException(TasksException.Code.READ_ONLY, "no majority"));
    String unused = unusedAddress();
    assertEquals(3, execute("tasks", "--mesh", unused + "," + peer.url()));
    assertTrue(
        err.toString().contains(unused + ": no peer answers (connection refused)"), err::toString);
    assertTrue(err.toString().contains(peer.url() + ": no majority"), err::toString);
  }

  @Test
  void namesAnInvalidAddress() {
    assertEquals(2, execute("peers", "--mesh", "nowhere"));
    assertTrue(err.toString().contains("'nowhere'"));
  }

  @Test
  void printsACompletionScript() {
    assertEquals(0, execute("completion"));
    String script = printed();
    assertTrue(script.contains("submit") && script.contains("--kind"));
  }

  private static String unusedAddress() throws IOException {
    try (ServerSocket socket = new ServerSocket(0)) {
      return "http://127.0.0.1:" + socket.getLocalPort();
    }
  }

  private static List<String> ids(List<String> lines) throws IOException {
    List<String> ids = new ArrayList<>();
    for (String line : lines) {
      ids.add(json(line).path("id").asText());
    }
    return ids;
  }

  @Test
  void explainsATaskInOneLine() {
    mesh("submit", "--kind", "fail", "--id", "f", "--wait", "1s");
    printed();
    assertEquals(0, mesh("task", "f", "--why"));
    assertLinesMatch(List.of("failed.*: it was meant to fail"), printed().lines().toList());
    assertEquals(2, mesh("task", "f", "--why", "--wait", "1s"));
  }

  @Test
  void watchesTheStatusUntilNobodyReadsIt() {
    PrintWriter pipe = new PrintWriter(out, true);
    CompletableFuture<Integer> watch =
        CompletableFuture.supplyAsync(() ->
            Main.execute(pipe, new PrintWriter(err), "status", "--watch", "--mesh", peer.url()));
    await().until(() -> out.toString().contains("healthy"));
    peer.become(PeerMode.READ_ONLY);
    await().until(() -> out.toString().contains("other does not answer"));
    pipe.close();
    assertEquals(0, watch.join());
  }

  @Test
  void helpAndCompletionKnowAllCommands() {
    assertEquals(0, execute("help", "backup"));
    assertTrue(printed().contains("mesh backup"));
    assertEquals(0, execute("completion"));
    assertTrue(printed().contains("--watch"));
  }
}
