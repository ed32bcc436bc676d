package dev.mesh.client.operator;

import dev.mesh.protocols.Plural;
import dev.mesh.task.KeySpace;

/** Words the space of the keys, for the status and its alert. */
public final class KeySpaceText {

  private KeySpaceText() {}

  /** Returns a text like {@code 300 states of 74 MiB: 12% of the space for tasks}. */
  public static String of(KeySpace keys) {
    String blocked =
        " and %s of %s"
            .formatted(Plural.of(keys.blocked(), "blocked head"), size(keys.blockedBytes()));
    long percent = (long) (100 * keys.usedShare());
    return "%s of %s%s: %s%% of the space for tasks%s"
        .formatted(
            Plural.of(keys.states(), "state"),
            size(keys.stateBytes()),
            keys.blocked() > 0 ? blocked : "",
            percent == 0 && keys.usedShare() > 0 ? "less than 1" : percent,
            keys.counting() ? "; those of 0.4 are still being counted" : "");
  }

  private static String size(long bytes) {
    if (bytes < 10 << 10) {
      return Plural.of(bytes, "byte");
    }
    return bytes < 10 << 20 ? (bytes >> 10) + " KiB" : (bytes >> 20) + " MiB";
  }
}
