package dev.mesh.cli.demo;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.cli.Main;
import dev.mesh.cli.bench.FakeLauncher;
import dev.mesh.cli.client.Console;
import dev.mesh.cli.client.LocalMesh;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** Runs the demo with fake peers, or with real ones where it breaks a handler. */
@Isolated("its peers have a fixed time to start, and it sets mesh.launcher")
@Tag("lane2")
class DemoCommandTest {
  private static final Pattern KEPT = Pattern.compile("files are kept in (\\S+)");

  @TempDir Path folder;

  private final StringWriter out = new StringWriter();
  private final StringWriter err = new StringWriter();

  @BeforeEach
  void makeFiles() throws IOException {
    Files.createDirectory(folder.resolve("files"));
    for (int i = 0; i < 5; i++) {
      Files.writeString(folder.resolve("files/" + i), "file number " + i + "\n");
    }
  }

  @AfterEach
  void forgetLauncher() {
    FakeLauncher.forget();
  }

  @Test
  void printsTheSummaryOnTheLastLine() throws IOException {
    FakeLauncher.use(folder, FakeLauncher.PEER);
    assertEquals(0, demo(), err.toString());
    List<String> lines = out.toString().lines().toList();
    JsonNode summary = Console.MAPPER.readTree(lines.get(lines.size() - 1));
    assertEquals(10, summary.path("tasks").asInt());
    assertEquals(10, summary.path("completed").asInt());
    assertEquals(0, summary.path("lost").asInt());
    assertEquals(10, summary.path("peers").get(0).path("completed").asInt());
    assertTrue(summary.path("verified").asBoolean());
  }

  @Test
  void detectsWrongResults() throws IOException {
    FakeLauncher.use(
        folder, "exec '%s' -Dfake.wrong=true -cp '%s' dev.mesh.cli.demo.FakePeerMain \"$@\"");
    assertEquals(1, demo());
    assertTrue(out.toString().contains("\"verified\":false"), out.toString());
    assertTrue(err.toString().contains("sha256 wrong, not"), err.toString());
  }

  @Test
  void quotesTheLogOfAPeerThatCannotStartAndKeepsItsFolder() throws IOException {
    FakeLauncher.use(folder, "echo 'no space left' >&2; exit 3 # %s %s");
    assertEquals(1, demo());
    assertTrue(err.toString().contains("no space left"), err.toString());
    Matcher kept = KEPT.matcher(err.toString());
    assertTrue(kept.find());
    Path data = Path.of(kept.group(1));
    assertTrue(Files.exists(data.resolve("demo-1.log")));
    new LocalMesh(List.of(), "", data, 1, "").delete();
    assertFalse(Files.exists(data));
  }

  @Test
  void movesTheWorkAwayFromABrokenPeer() throws IOException {
    FakeLauncher.use(folder, FakeLauncher.REAL_PEER);
    assertEquals(0, demoWith("--peers=2", "--break"), err.toString());
    JsonNode summary = Console.MAPPER.readTree(out.toString());
    assertEquals(400, summary.path("completed").asInt());
    JsonNode broken = summary.path("broken");
    assertTrue(broken.at("/shares/1/before").asInt() > 0, out.toString());
    assertEquals(List.of("200", "0"), broken.findValuesAsText("after"), out.toString());
    assertEquals(List.of("true", "true"), broken.findValuesAsText("resting"), out.toString());
    assertTrue(broken.at("/kinds/0/error").asText().contains("has broken"), out.toString());
  }

  private int demo() {
    return demoWith("--peers=1");
  }

  private int demoWith(String... options) {
    List<String> line =
        new ArrayList<>(List.of("demo", "--json", "--dir=" + folder.resolve("files")));
    line.addAll(List.of(options));
    return Main.execute(
        new PrintWriter(out, true), new PrintWriter(err, true), line.toArray(String[]::new));
  }
}
