package dev.mesh.surface;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A fenced block of a Markdown page.
 *
 * @param line the number of the code's first line in its page, from 1
 */
record CodeBlock(String language, int line, String code) {
  static final Path MANUAL = Path.of("..", "runtime", "docs");

  private static final Pattern FENCED = Pattern.compile("(?ms)^ *```(\\w*)\n(.*?)^ *```$");

  /** Returns the manual's pages, with names like {@code workflows/steps.md}. */
  static List<String> pages() throws IOException {
    try (Stream<Path> files = Files.walk(MANUAL)) {
      return files
          .map(it -> MANUAL.relativize(it).toString())
          .filter(it -> it.endsWith(".md"))
          .sorted()
          .toList();
    }
  }

  static List<CodeBlock> allIn(String page) {
    return FENCED
        .matcher(page)
        .results()
        .map(it -> new CodeBlock(it.group(1), lineAt(page, it.start(2)), it.group(2)))
        .toList();
  }

  private static int lineAt(String text, int offset) {
    return (int) text.substring(0, offset).lines().count() + 1;
  }

  boolean has(Pattern pattern) {
    return pattern.matcher(code).find();
  }
}
