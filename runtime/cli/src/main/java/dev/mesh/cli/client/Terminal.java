package dev.mesh.cli.client;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.stream.Stream;
import picocli.CommandLine.Help.Ansi;

/** The standard streams that are terminals, as detected by the launch script. */
public final class Terminal {
  private static final String DESCRIPTORS = System.getProperty("mesh.terminals", "");

  private static final int USUAL_COLUMNS = 80;

  /** The width of the terminal; 0 until it is first needed. */
  private static int columns;

  private Terminal() {}

  /** Returns the width of the terminal on standard error. Measures it only once. */
  static synchronized int columns() {
    if (columns == 0) {
      columns =
          Stream.of(measureColumns(), System.getenv("COLUMNS"))
              .filter(it -> it != null && it.matches("[1-9][0-9]{0,4}"))
              .findFirst()
              .map(Integer::valueOf)
              .orElse(USUAL_COLUMNS);
    }
    return columns;
  }

  /** Asks {@code stty}, which prints the rows and the columns. Returns no number if that fails. */
  private static String measureColumns() {
    ProcessBuilder stty =
        new ProcessBuilder("sh", "-c", "stty size <&2 2>/dev/null")
            .redirectError(ProcessBuilder.Redirect.INHERIT);
    try (InputStream answer = stty.start().getInputStream()) {
      String size = new String(answer.readAllBytes(), StandardCharsets.US_ASCII).strip();
      return size.substring(size.indexOf(' ') + 1);
    } catch (IOException e) {
      return "";
    }
  }

  public static boolean isStdin() {
    return DESCRIPTORS.contains("0");
  }

  public static boolean isStdout() {
    return DESCRIPTORS.contains("1");
  }

  static boolean isStderr() {
    return DESCRIPTORS.contains("2");
  }

  /** Returns whether to use colours: only on a terminal, and not if {@code NO_COLOR} is set. */
  public static Ansi ansi() {
    return isStdout() && System.getenv("NO_COLOR") == null ? Ansi.ON : Ansi.OFF;
  }
}
