package dev.mesh.surface;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import dev.mesh.Mesh;
import dev.mesh.cli.client.Ports;
import dev.mesh.cli.node.MeshNode;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntFunction;
import java.util.regex.Pattern;
import javax.sql.DataSource;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.platform.commons.support.ReflectionSupport;

/**
 * Compiles the Java blocks of the manual, and runs those of the guides in the test kit or at one
 * peer. A comment behind a line that prints must give that line's last output. {@link PageProgram}
 * says how blocks become a program.
 */
@Tag("lane2")
class ManualExamplesTest {
  /** The pages whose blocks are parts of other programs. The named tests read these pages. */
  private static final Set<String> CHECKED_ELSEWHERE =
      Set.of(
          "agents/langchain4j.md", // RecipeTest
          "languages/actors.md", // ActorsAndStreamsTest
          "languages/multi-node.md", // TutorialsIT
          "languages/spring.md", // ExamplesIT
          "start/rules.md", // RecipesPageTest
          "start/tutorial-java.md"); // TutorialsIT

  /** A part of {@code Sales.java}, which {@code ExamplesIT} checks, and Pekko Projections. */
  private static final Pattern NOT_COMPILED =
      Pattern.compile("record Total\\(|EventSourcedProvider");

  /** The block about pBFT would need four peers. */
  private static final Pattern RUNS =
      Pattern.compile(
          "workflows/.*|coordination/(?!byzantine).*|languages/(client|embedding|outbox)\\.md");

  /** The words around the output in a comment, as in "false, because no invoice is open". */
  private static final Pattern REMARK = Pattern.compile("^(soon|at last:) |(, because|;) .*");

  @TempDir Path folder;

  @Test
  void everyBlockCompilesAndTheGuidesPrintWhatTheySay() throws Exception {
    List<PageProgram> programs = programs();
    compile(programs);
    try (MeshNode peer = startPeer();
        URLClassLoader classes = new URLClassLoader(new URL[] {folder.toUri().toURL()})) {
      assertAll(
          programs.stream()
              .filter(it -> RUNS.matcher(it.page).matches())
              .map(it -> () -> assertRuns(it, classes, peer)));
    }
  }

  private static List<PageProgram> programs() throws IOException {
    List<PageProgram> programs = new ArrayList<>();
    for (String page : CodeBlock.pages()) {
      List<CodeBlock> blocks =
          CodeBlock.allIn(Files.readString(CodeBlock.MANUAL.resolve(page))).stream()
              .filter(it -> it.language().equals("java") && !it.has(NOT_COMPILED))
              .toList();
      if (!blocks.isEmpty() && !CHECKED_ELSEWHERE.contains(page)) {
        programs.add(new PageProgram(page, blocks));
      }
    }
    return programs;
  }

  private void compile(List<PageProgram> programs) throws IOException {
    List<Path> files = new ArrayList<>();
    for (PageProgram program : programs) {
      Path home = Files.createDirectories(folder.resolve(program.page));
      for (Map.Entry<String, String> source : program.sources.entrySet()) {
        files.add(Files.writeString(home.resolve(source.getKey() + ".java"), source.getValue()));
      }
    }
    Snippets.assertFilesCompile(files, folder);
  }

  private MeshNode startPeer() {
    Map<String, Object> settings =
        Map.ofEntries(
            Map.entry("mesh.data-dir", folder.resolve("data").toString()),
            Map.entry("mesh.node.grace-period", "0s"),
            Map.entry("mesh.replication.call-timeout", "1m"), // for a busy machine
            Map.entry("mesh.http.port", 0),
            Map.entry("pekko.fail-mixed-versions", "off"), // for the multi-node testkit
            Map.entry("pekko.remote.artery.canonical.port", Ports.free()));
    return MeshNode.start(MeshNode.configuration(ConfigFactory.parseMap(settings)));
  }

  private static void assertRuns(PageProgram program, ClassLoader classes, MeshNode peer) {
    Map<Integer, ByteArrayOutputStream> output = new ConcurrentHashMap<>();
    IntFunction<PrintStream> printer =
        line ->
            new PrintStream(
                output.computeIfAbsent(line, any -> new ByteArrayOutputStream()), true, UTF_8);
    assertDoesNotThrow(
        () -> {
          Mesh mesh = peer.mesh().orElseThrow().ready().toCompletableFuture().join();
          Method run =
              classes
                  .loadClass(program.packageName + ".Blocks")
                  .getMethod("run", IntFunction.class, Mesh.class, String.class, DataSource.class);
          ReflectionSupport.invokeMethod(run, null, printer, mesh, peer.url(), database());
          for (String name : program.sources.keySet()) {
            runMainAndTests(classes.loadClass(program.packageName + "." + name));
          }
        },
        program.page);
    await().atMost(Duration.ofMinutes(1)).untilAsserted(() -> assertPrinted(program, output));
  }

  private static void assertPrinted(
      PageProgram program, Map<Integer, ByteArrayOutputStream> output) {
    program.comments.forEach((line, comment) -> {
      String printed = output.getOrDefault(line, new ByteArrayOutputStream()).toString(UTF_8);
      assertTrue(
          describes(comment, printed.lines().reduce("", (earlier, later) -> later)),
          "line %d of %s says '%s', but has printed '%s'"
              .formatted(line, program.page, comment, printed.strip()));
    });
  }

  private static void runMainAndTests(Class<?> type) {
    for (Method method : type.getDeclaredMethods()) {
      if (method.getName().equals("main")) {
        ReflectionSupport.invokeMethod(method, null, (Object) new String[0]);
      } else if (method.isAnnotationPresent(Test.class)) {
        ReflectionSupport.invokeMethod(method, ReflectionSupport.newInstance(type));
      }
    }
  }

  /** In a comment, three dots stand for any text, and a part of an exception's message suffices. */
  private static boolean describes(String comment, String printed) {
    String expected =
        comment.startsWith("throws: ")
            ? comment.replace("throws: ", "throws: ...") + "..."
            : REMARK.matcher(comment).replaceAll("");
    return printed.equals(comment)
        || printed.matches(Pattern.quote(expected).replace("...", "\\E.*\\Q"));
  }

  private static DataSource database() {
    JdbcDataSource database = new JdbcDataSource();
    database.setURL(
        "jdbc:h2:mem:manual;DB_CLOSE_DELAY=-1;INIT=CREATE TABLE IF NOT EXISTS orders (id VARCHAR)");
    return database;
  }
}
