package dev.mesh.protocols.tasks.data;

import java.util.Map;
import java.util.Optional;

/**
 * The release whose behaviour a program gets where 0.4 and 0.5 contradict each other. The order is
 * part of the binary form.
 */
public enum Compat {
  RELEASE_04("0.4"),
  /** The default. */
  RELEASE_05("0.5");

  /** The environment variable with which workers and clients choose. */
  public static final String VARIABLE = "MESH_COMPAT";

  /** The most kinds for which a ledger keeps the rules of 0.4. */
  public static final int MAX_KINDS = 2_000;

  private final String release;

  Compat(String release) {
    this.release = release;
  }

  public String release() {
    return release;
  }

  /**
   * Reads the number of a release.
   *
   * @param source where the text comes from, for the error
   * @throws IllegalArgumentException for any other text
   */
  public static Compat parse(String source, String text) {
    for (Compat it : values()) {
      if (it.release.equals(text)) {
        return it;
      }
    }
    throw new IllegalArgumentException(
        "%s is '%s'; choose 0.4, or 0.5 for today's behaviour".formatted(source, text));
  }

  /**
   * Returns the choice in a process's environment, if it has one.
   *
   * @throws IllegalArgumentException if the variable has an unknown value
   */
  public static Optional<Compat> chosenIn(Map<String, String> environment) {
    return Optional.ofNullable(environment.get(VARIABLE))
        .filter(it -> !it.isEmpty())
        .map(it -> parse(VARIABLE, it));
  }
}
