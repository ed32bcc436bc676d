package dev.mesh.cli.client;

import picocli.CommandLine.Help.Ansi;

/** Tells which of the standard streams are terminals, as the launch script has found out. */
public final class Terminal {
  private static final String DESCRIPTORS = System.getProperty("mesh.terminals", "");

  private Terminal() {}

  public static boolean isInput() {
    return DESCRIPTORS.contains("0");
  }

  public static boolean isOutput() {
    return DESCRIPTORS.contains("1");
  }

  static boolean isError() {
    return DESCRIPTORS.contains("2");
  }

  /** Returns whether to use colours: only on a terminal, and not if {@code NO_COLOR} is set. */
  public static Ansi ansi() {
    return isOutput() && System.getenv("NO_COLOR") == null ? Ansi.ON : Ansi.OFF;
  }
}
