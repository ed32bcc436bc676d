package dev.mesh.protocols.swarm;

import java.util.List;
import java.util.function.BiPredicate;
import java.util.stream.Stream;

/**
 * Patterns for paths in a project, such as {@code src/api/**}. {@code **} stands for any number of
 * folders, {@code *} for any characters within a name, and {@code ?} for one character. A path
 * without wildcards stands for a whole folder if it has no file extension, or if it is compared
 * with a pattern inside that folder.
 */
final class PathPatterns {
  private static final int MAX_LENGTH = 200;
  private static final String ANY_FOLDERS = "**";

  private PathPatterns() {}

  /**
   * Returns the canonical form of a pattern: without {@code ./} and doubled slashes. A final slash
   * stands for everything in the folder.
   */
  static String normalize(String pattern) {
    List<String> names =
        Stream.of((pattern.endsWith("/") ? pattern + ANY_FOLDERS : pattern).split("/"))
            .filter(name -> !name.isEmpty() && !name.equals("."))
            .toList();
    String canonical = String.join("/", names);
    if (names.isEmpty()
        || canonical.length() > MAX_LENGTH
        || pattern.startsWith("/")
        || pattern.contains("\\")
        || pattern.contains("{")
        || names.stream()
            .anyMatch(name ->
                name.equals("..") || (name.contains(ANY_FOLDERS) && !name.equals(ANY_FOLDERS)))) {
      throw new SwarmException(
          ("cannot reserve '%.200s'; give a path of up to %s characters from the project's root, like src/api/** or **/*.md,"
                  + " without '..', braces and backslashes")
              .formatted(pattern, MAX_LENGTH));
    }
    return canonical;
  }

  /** Returns whether some path matches both patterns, which must be normalized. */
  static boolean overlap(String one, String other) {
    return intersect(names(one), names(other), ANY_FOLDERS, PathPatterns::namesOverlap)
        || includes(one, other)
        || includes(other, one);
  }

  private static boolean includes(String folder, String pattern) {
    return !hasWildcard(folder) && pattern.startsWith(folder + "/");
  }

  private static List<String> names(String pattern) {
    boolean mayBeFolder =
        !hasWildcard(pattern) && pattern.lastIndexOf('.') <= pattern.lastIndexOf('/') + 1;
    return List.of((mayBeFolder ? pattern + "/" + ANY_FOLDERS : pattern).split("/"));
  }

  private static boolean hasWildcard(String pattern) {
    return pattern.contains("*") || pattern.contains("?");
  }

  private static boolean namesOverlap(String one, String other) {
    if (!hasWildcard(one) && !hasWildcard(other)) {
      return one.equals(other);
    }
    return intersect(
        one.codePoints().boxed().toList(),
        other.codePoints().boxed().toList(),
        (int) '*',
        (a, b) -> a.equals(b) || a == '?' || b == '?');
  }

  /**
   * Returns whether some sequence matches both patterns. {@code reached[i][j]} says that some
   * sequence leads to position i of the first pattern and position j of the second.
   *
   * @param star the element that stands for any number of elements
   */
  private static <T> boolean intersect(List<T> a, List<T> b, T star, BiPredicate<T, T> agree) {
    boolean[][] reached = new boolean[a.size() + 2][b.size() + 2];
    reached[0][0] = true;
    for (int i = 0; i <= a.size(); i++) {
      for (int j = 0; j <= b.size(); j++) {
        if (!reached[i][j]) {
          continue;
        }
        if ((i < a.size() && a.get(i).equals(star)) || (j < b.size() && b.get(j).equals(star))) {
          // The star ends here, or it consumes the other pattern's next element.
          reached[i + 1][j] = true;
          reached[i][j + 1] = true;
        } else if (i < a.size() && j < b.size() && agree.test(a.get(i), b.get(j))) {
          reached[i + 1][j + 1] = true;
        }
      }
    }
    return reached[a.size()][b.size()];
  }
}
