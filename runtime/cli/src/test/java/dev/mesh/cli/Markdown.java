package dev.mesh.cli;

import static java.util.stream.Collectors.joining;

import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Writes the Markdown of the manual's generated sections. */
final class Markdown {
  /** Matches a span of code, or else one character that Markdown could take for markup. */
  private static final Pattern MARKUP = Pattern.compile("`[^`]+`|([\\\\`*<$~]|(?<!\\w)_|](?=\\())");

  private Markdown() {}

  /** Returns Markdown that shows a plain text as it is. Spans in backticks become code. */
  static String text(String plain) {
    return MARKUP
        .matcher(plain)
        .replaceAll(it -> Matcher.quoteReplacement((it.group(1) == null ? "" : "\\") + it.group()));
  }

  static String code(String plain) {
    return "`" + plain + "`";
  }

  static String row(String... cells) {
    return Stream.of(cells).map(it -> it.replace("|", "\\|")).collect(joining(" | ", "| ", " |"));
  }

  static String table(List<String> rows, String... titles) {
    return row(titles) + "\n" + "|---".repeat(titles.length) + "|\n" + String.join("\n", rows);
  }
}
