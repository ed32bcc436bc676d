package dev.mesh.cli.client;

import java.io.PrintWriter;
import java.io.Writer;
import java.util.HexFormat;
import java.util.Locale;
import java.util.regex.Pattern;

/**
 * Keeps a terminal from obeying text. Control characters, direction characters and lone surrogates
 * become escapes as in JSON, so a line of JSON keeps its meaning. Tabs and line ends stay.
 */
public final class PlainText {
  /** Unicode's Bidi_Control characters, and its separators of lines and paragraphs. */
  private static final String DIRECTION =
      "\\x{61c}\\x{200e}\\x{200f}\\x{2028}-\\x{202e}\\x{2066}-\\x{2069}";

  private static final String UNSAFE = "[\\p{Cc}\\p{Cs}" + DIRECTION + "&&[^\\t\\n\\r]]|\\r(?!\\n)";
  private static final String COLOUR = "\\e\\[[0-9;:]{0,64}m";
  private static final String DEFAULT_COLOUR = "\u001b[0m";

  private static final Pattern CONTROLS = Pattern.compile(UNSAFE);
  private static final Pattern CONTROLS_BUT_COLOURS =
      Pattern.compile("(?!" + COLOUR + ")(?:" + UNSAFE + ")");

  private PlainText() {}

  public static String of(String text) {
    return escape(CONTROLS, text);
  }

  /**
   * Returns a writer that passes JSON on as plain text. It neither flushes nor closes {@code out}.
   */
  static Writer writerTo(PrintWriter out) {
    return new Writer() {
      @Override
      public void write(char[] chars, int from, int length) {
        out.print(of(new String(chars, from, length)));
      }

      @Override
      public void flush() {}

      @Override
      public void close() {}
    };
  }

  /** Keeps colours and styles (SGR) too, and resets them at the end. */
  static String withColours(String text) {
    String safe = escape(CONTROLS_BUT_COLOURS, text);
    return safe.indexOf('\u001b') < 0 ? safe : safe + DEFAULT_COLOUR;
  }

  private static String escape(Pattern unsafe, String text) {
    return unsafe
        .matcher(text)
        .replaceAll(it -> "\\\\u" + HexFormat.of().toHexDigits(it.group().charAt(0)));
  }

  /** Formats numbers in the same way in every locale. */
  @SuppressWarnings("AnnotateFormatMethod") // the annotation would be a dependency
  public static String format(String format, Object... values) {
    return String.format(Locale.ROOT, format, values);
  }
}
