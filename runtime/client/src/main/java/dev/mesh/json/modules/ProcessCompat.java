package dev.mesh.json.modules;

import dev.mesh.protocols.tasks.data.Compat;

/**
 * The {@link Compat} of this process, for clients and the mapper. A run asks its worker instead.
 */
public final class ProcessCompat {
  private static final boolean IS_RELEASE_04 =
      Compat.RELEASE_04.release().equals(System.getenv(Compat.VARIABLE));

  private ProcessCompat() {}

  /**
   * Checks the variable. A client calls this when it is created.
   *
   * @throws IllegalArgumentException if the variable has an unknown value
   */
  public static void check() {
    var _ = Compat.chosenIn(System.getenv());
  }

  public static boolean isRelease04() {
    return IS_RELEASE_04;
  }
}
