package dev.mesh.protocols;

import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.Optional;
import java.util.TreeSet;

/** Suggests a known name for an unknown one, to help with typing errors. */
public final class Spelling {
  private Spelling() {}

  /** Returns a hint for an unknown name: the nearest known name, or all known names. */
  public static String remedy(String name, Collection<String> known) {
    return nearest(name, known)
        .map(meant -> "did you mean '" + meant + "'?")
        .orElseGet(() ->
            (known.size() == 1 ? "there is only " : "there are ")
                + String.join(", ", new TreeSet<>(known)));
  }

  /** Returns the nearest known name; empty if more than a third of the letters differ. */
  public static Optional<String> nearest(String name, Collection<String> known) {
    int most = Math.max(1, name.length() / 3);
    return known.stream()
        .filter(candidate -> name.length() - candidate.length() <= most) // skips huge names quickly
        .filter(candidate -> distance(name, candidate) <= most)
        .min(
            Comparator.comparingInt((String candidate) -> distance(name, candidate))
                .thenComparing(Comparator.naturalOrder()));
  }

  /**
   * Returns the edit distance: letters inserted, deleted or replaced, and adjacent letters swapped.
   */
  private static int distance(String a, String b) {
    int[] beforeLast = new int[b.length() + 1];
    int[] last = new int[b.length() + 1];
    Arrays.setAll(last, column -> column);
    for (int i = 1; i <= a.length(); i++) {
      int[] row = new int[b.length() + 1];
      row[0] = i;
      for (int j = 1; j <= b.length(); j++) {
        int replaced = last[j - 1] + (a.charAt(i - 1) == b.charAt(j - 1) ? 0 : 1);
        row[j] = Math.min(replaced, 1 + Math.min(last[j], row[j - 1]));
        if (i > 1
            && j > 1
            && a.charAt(i - 1) == b.charAt(j - 2)
            && a.charAt(i - 2) == b.charAt(j - 1)) {
          row[j] = Math.min(row[j], beforeLast[j - 2] + 1);
        }
      }
      beforeLast = last;
      last = row;
    }
    return last[b.length()];
  }
}
