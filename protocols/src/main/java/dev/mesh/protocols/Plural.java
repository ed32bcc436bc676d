package dev.mesh.protocols;

/** Writes a count with the right form of its noun, for texts that users read. */
public final class Plural {
  private Plural() {}

  /** Returns, for example, "1 task" or "2 tasks". The plural must be the noun with an "s". */
  public static String of(long count, String noun) {
    return of(count, noun, noun + "s");
  }

  /** Returns, for example, "1 task waits" or "2 tasks wait". */
  public static String of(long count, String singular, String plural) {
    return count + " " + (count == 1 ? singular : plural);
  }
}
