package dev.mesh.surface;

import static java.util.stream.Collectors.joining;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Turns the Java blocks of one page into the sources of one package. Each line keeps its number, so
 * the compiler and a stack trace name lines of the page.
 *
 * <p>A block with imports and a class is a file of its own. The other blocks form the method {@code
 * Blocks.run}, where each is nested in the one before. So a block can use the variables of earlier
 * blocks, or declare them again. A block that declares a kind gets a new test kit as {@code
 * workflows}.
 *
 * <p>The code gets the test's peer in place of {@code Mesh.start} and of each local URL. It prints
 * to a stream for each line, because tests run in parallel and share {@code System.out}.
 */
final class PageProgram {
  private static final Pattern IMPORT = Pattern.compile("(?m)^import .*;$");
  private static final Pattern WHOLE_FILE =
      Pattern.compile("(?sm)\\Aimport .*?^(?:public )?class (\\w+).*^}\n\\z");
  private static final Pattern DECLARES_KIND = Pattern.compile("Kind\\.(workflow|job|of)\\(");

  /** The kit has neither real time nor an outbox. */
  private static final Pattern NEEDS_PEER = Pattern.compile("Thread\\.sleep|\\.outbox\\(");

  /** These calls would change the mapper of all tests, or wait for peers on fixed ports. */
  private static final Pattern MUST_NOT_RUN =
      Pattern.compile("MeshJson\\.use\\(|Mesh\\.builder\\(");

  private static final Pattern LEFT_OPEN =
      Pattern.compile("(?m)^(?:Workflows|TaskOutbox) (\\w+) =");
  private static final Pattern PRINTS =
      Pattern.compile(" *(?:\\.thenAccept\\(\\w+ -> )?System\\.out\\.println\\(.*\\); +// (.*)");
  private static final Pattern THROWS = Pattern.compile("(.*;) +// (throws: .*)");

  private static final String HEAD =
      """
      public class Blocks {
        static java.util.function.IntFunction<java.io.PrintStream> out;
        static Mesh mesh;
        static String url;
        static ActorSystem<?> system;
        static DataSource dataSource;
        static Workflows workflows = WorkflowKit.create().workflows();
        static class Counter implements ReplicatedMachine {
          public Bytes apply(Bytes command) { return command; }
          public Bytes query(Bytes query) { return query; }
          public void writeSnapshot(java.io.OutputStream to) {}
          public void readSnapshot(java.io.InputStream from) {}
        }
        public static void run(java.util.function.IntFunction<java.io.PrintStream> printer,
            Mesh peer, String peerUrl, DataSource database) throws Exception {
          out = printer; mesh = peer; url = peerUrl; system = peer.system(); dataSource = database;
      """;

  final String page;
  final String packageName;

  /** The source of each class, by its simple name. */
  final Map<String, String> sources = new LinkedHashMap<>();

  /** The comment that says what a line prints or throws, by the number of that line. */
  final Map<Integer, String> comments = new LinkedHashMap<>();

  PageProgram(String page, List<CodeBlock> blocks) {
    this.page = page;
    this.packageName = page.replace(".md", "").replace('/', '.').replace('-', '_');
    List<CodeBlock> fragments = new ArrayList<>();
    for (CodeBlock block : blocks) {
      Matcher file = WHOLE_FILE.matcher(block.code());
      if (file.matches()) {
        sources.put(file.group(1), packageLine() + "\n".repeat(block.line() - 1) + adapt(block));
      } else {
        fragments.add(block);
      }
    }
    sources.put("Blocks", nest(fragments));
  }

  private String packageLine() {
    return "package %s; ".formatted(packageName);
  }

  private String nest(List<CodeBlock> blocks) {
    String imports =
        blocks.stream()
            .flatMap(it -> IMPORT.matcher(it.code()).results())
            .map(MatchResult::group)
            .collect(joining());
    StringBuilder source =
        new StringBuilder((packageLine() + imports + Snippets.IMPORTS + HEAD).replace('\n', ' '));
    StringBuilder end = new StringBuilder("}}");
    int line = 1;
    for (CodeBlock block : blocks) {
      source.append("new Object() { %s void run() throws Exception {".formatted(workflows(block)));
      source.append(block.has(MUST_NOT_RUN) ? "if (false) {" : "");
      source.append("\n".repeat(block.line() - line));
      source.append(IMPORT.matcher(adapt(block)).replaceAll(""));
      source.append(block.has(MUST_NOT_RUN) ? "}" : "");
      end.insert(0, "}}.run();");
      for (MatchResult open : LEFT_OPEN.matcher(block.code()).results().toList()) {
        source.append("try (%s) {".formatted(open.group(1)));
        end.insert(0, "}");
      }
      line = block.line() + (int) block.code().lines().count();
    }
    return source.append(end).toString();
  }

  private static String workflows(CodeBlock block) {
    String owner = block.has(NEEDS_PEER) ? "mesh" : "WorkflowKit.create()";
    return block.has(DECLARES_KIND) ? "Workflows workflows = %s.workflows();".formatted(owner) : "";
  }

  /** Redirects a block's output and its peers, and notes what its comments promise. */
  private String adapt(CodeBlock block) {
    StringBuilder code = new StringBuilder();
    int number = block.line();
    for (String line : block.code().lines().toList()) {
      code.append(
              watch(line, number)
                  .replace("System.out", "Blocks.out.apply(%d)".formatted(number))
                  .replaceAll("Mesh\\.start\\(Path\\.of\\([^)]*\\)\\)", "Blocks.mesh")
                  .replaceAll("\"http://(127\\.0\\.0\\.1|localhost):\\d+\"", "Blocks.url"))
          .append('\n');
      number++;
    }
    return code.toString();
  }

  private String watch(String line, int number) {
    Matcher throwing = THROWS.matcher(line);
    if (throwing.matches()) {
      comments.put(number, throwing.group(2));
      return "try { %s } catch (RuntimeException e) { System.out.println(\"throws: \" + e); }"
          .formatted(throwing.group(1));
    }
    Matcher printing = PRINTS.matcher(line);
    if (printing.matches()) {
      comments.put(number, printing.group(1));
    }
    return line;
  }
}
