package dev.mesh.cli;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.stream.Collectors.toSet;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** The manual describes every route, and nothing points to a missing page or file. */
class ManualTest {
  private static final Path PROJECT = Path.of("..", "..").toAbsolutePath().normalize();
  private static final Path MANUAL = PROJECT.resolve("runtime/docs");
  private static final Path ROUTES = Path.of("src/test/resources/surface/routes.txt");

  private static final Pattern FENCED_CODE = Pattern.compile("(?ms)^```.*?^```");
  private static final Pattern LINK = Pattern.compile("]\\((?!https?:)([^)]+)\\)");
  private static final Pattern HEADING = Pattern.compile("(?m)^#+ (.+)$");
  private static final Pattern ROUTE = Pattern.compile("`([A-Z]+ /[^`?]*)");
  private static final Pattern PAGE_NAME = Pattern.compile("(\\w[\\w/-]*\\.md)\\b");
  private static final Pattern PROJECT_FILE =
      Pattern.compile(
          "(?<![\\w/])((?:config|runtime|persistence|protocols|multi-jvm-tests)/[\\w/-]+"
              + "\\.(?:conf|java|json|md|mjs|py|service|sh|txt|xml|yaml))\\b");

  /** The files that users read besides the pages: sources, settings, scripts and examples. */
  private static final Pattern SOURCE =
      Pattern.compile("config/.*|runtime/(bin|examples)/.*|.*/src/main/.*|.*pom\\.xml");

  private static List<Path> files;

  @BeforeAll
  static void findFiles() throws IOException {
    files = filesBelow(PROJECT);
  }

  @Test
  void everyLinkLeadsToAFileAndItsHeading() throws IOException {
    List<String> broken = new ArrayList<>();
    for (Path page : pages()) {
      for (String link : links(page)) {
        Path target = target(page, link);
        int anchor = link.indexOf('#') + 1;
        if (!Files.exists(target)
            || (anchor > 0 && !anchors(target).contains(link.substring(anchor)))) {
          broken.add(PROJECT.relativize(page) + ": " + link);
        }
      }
    }
    assertTrue(pages().contains(PROJECT.resolve("README.md")));
    assertEquals(List.of(), broken);
  }

  /** The package ships the manual without the sources. */
  @Test
  void theManualLinksOnlyToItself() throws IOException {
    for (Path page : manualPages()) {
      for (String link : links(page)) {
        assertTrue(target(page, link).startsWith(MANUAL), page + " links to " + link);
      }
    }
  }

  @Test
  void theIndexListsEveryPage() throws IOException {
    Path index = MANUAL.resolve("README.md");
    List<Path> listed =
        links(index).stream()
            .filter(it -> !it.startsWith("#"))
            .map(it -> target(index, it))
            .toList();
    assertEquals(List.of(index), without(manualPages(), listed));
  }

  @Test
  void filesThatPagesNameExist() throws IOException {
    assertExist(
        namedIn(pages(), PROJECT_FILE).stream().filter(it -> !it.contains("/target/")).toList());
  }

  @Test
  void pagesThatSourcesNameExist() throws IOException {
    assertExist(namedIn(files.stream().filter(ManualTest::isSource).toList(), PAGE_NAME));
  }

  @Test
  void listsExactlyTheRoutesThatExist() throws IOException {
    List<String> routes =
        Files.readAllLines(ROUTES).stream()
            .filter(line -> !line.isBlank() && !line.startsWith("#") && !line.contains(" | "))
            .toList();
    assertDescribed(routes, find(ROUTE, prose(MANUAL.resolve("reference/http.md"))));
  }

  private static void assertDescribed(List<String> existing, List<String> described) {
    assertFalse(existing.isEmpty());
    assertEquals(List.of(), without(existing, described), "the manual lacks these");
    assertEquals(List.of(), without(described, existing), "only the manual has these");
  }

  private static void assertExist(List<String> names) {
    assertFalse(names.isEmpty());
    assertEquals(
        List.of(),
        names.stream().filter(it -> !Files.exists(PROJECT.resolve(it))).toList(),
        "there are no such files below the project's root");
  }

  private static <T> List<T> without(List<T> items, List<T> others) {
    return items.stream().filter(it -> !others.contains(it)).toList();
  }

  private static boolean isSource(Path file) {
    return !isPage(file) && SOURCE.matcher(PROJECT.relativize(file).toString()).matches();
  }

  private static List<String> links(Path page) throws IOException {
    return find(LINK, prose(page));
  }

  private static Path target(Path page, String link) {
    String file = link.replaceFirst("#.*", "");
    return file.isEmpty() ? page : page.resolveSibling(file).normalize();
  }

  /** Returns the anchors that GitHub makes of a page's headings. */
  private static Set<String> anchors(Path page) throws IOException {
    return find(HEADING, prose(page)).stream()
        .map(it -> it.toLowerCase(Locale.ROOT).replaceAll("[^\\w -]", "").replace(' ', '-'))
        .collect(toSet());
  }

  private static String prose(Path page) throws IOException {
    return FENCED_CODE.matcher(Files.readString(page)).replaceAll("");
  }

  private static List<String> namedIn(List<Path> texts, Pattern name) throws IOException {
    List<String> names = new ArrayList<>();
    for (Path text : texts) {
      // Latin-1 decodes any bytes, also those of pictures.
      names.addAll(find(name, Files.readString(text, ISO_8859_1)));
    }
    return names;
  }

  private static List<String> find(Pattern pattern, String text) {
    return pattern.matcher(text).results().map(it -> it.group(1)).toList();
  }

  private static List<Path> pages() {
    return files.stream().filter(ManualTest::isPage).toList();
  }

  private static List<Path> manualPages() {
    return pages().stream().filter(it -> it.startsWith(MANUAL)).toList();
  }

  private static boolean isPage(Path file) {
    return file.toString().endsWith(".md");
  }

  /** Lists the files below a folder, without hidden ones and those that builds make. */
  private static List<Path> filesBelow(Path folder) throws IOException {
    List<Path> found = new ArrayList<>();
    try (Stream<Path> children = Files.list(folder)) {
      for (Path child : children.toList()) {
        String name = child.getFileName().toString();
        if (!name.startsWith(".") && !name.equals("target") && !name.equals("node_modules")) {
          found.addAll(Files.isDirectory(child) ? filesBelow(child) : List.of(child));
        }
      }
    }
    return found;
  }
}
