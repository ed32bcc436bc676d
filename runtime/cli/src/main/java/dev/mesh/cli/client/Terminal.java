package dev.mesh.cli.client;

import picocli.CommandLine.Help.Ansi;

/** The standard streams that are terminals, as detected by the launch script. */
public final class Terminal {
  private static final String DESCRIPTORS = System.getProperty("mesh.terminals", "");

  private Terminal() {}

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
