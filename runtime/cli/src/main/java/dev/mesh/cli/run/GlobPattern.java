package dev.mesh.cli.run;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;

/**
 * A glob in the syntax of {@link java.nio.file.FileSystem#getPathMatcher}, in which two stars and a
 * slash also match no folder. The JDK's own matcher sees names only as the locale decodes them.
 */
final class GlobPattern {
  /** Thrown if a glob has so many stars that one name would take minutes. */
  static final class TooComplex extends RuntimeException {}

  /** How often one match may read a character. */
  private static final int MAX_STEPS = 10_000_000;

  private final Pattern regex;
  private final int fixedFolders;

  /**
   * @throws PatternSyntaxException if the glob is malformed
   */
  GlobPattern(String glob) {
    this.regex = Pattern.compile(toRegex(glob), Pattern.DOTALL);
    int stars = glob.indexOf("**");
    this.fixedFolders = slashes(stars < 0 ? glob : glob.substring(0, stars));
  }

  boolean matches(String path) {
    return regex.matcher(new Limited(path)).matches();
  }

  /** Returns whether a path below this folder could match. */
  @SuppressWarnings("JdkObsolete") // only hitEnd tells whether a longer path could match
  boolean canMatchBelow(String folder) {
    Matcher matcher = regex.matcher(new Limited(folder + "/"));
    return matcher.matches() || matcher.hitEnd();
  }

  /** Returns whether a folder lies above the part of the paths that {@code **} matches. */
  boolean isAboveDoubleStar(String folder) {
    return slashes(folder) < fixedFolders;
  }

  private static int slashes(String path) {
    return (int) path.chars().filter(c -> c == '/').count();
  }

  private static String toRegex(String glob) {
    StringBuilder regex = new StringBuilder();
    int openGroups = 0;
    int i = 0;
    while (i < glob.length()) {
      int c = glob.codePointAt(i);
      int next = i + Character.charCount(c);
      if (glob.startsWith("**/", i) && (i == 0 || "/{,".indexOf(glob.charAt(i - 1)) >= 0)) {
        regex.append("(?:.*/)?");
        next = i + 3;
      } else if (glob.startsWith("**", i)) {
        regex.append(".*");
        next = i + 2;
      } else if (c == '*' || c == '?') {
        regex.append(c == '*' ? "[^/]*" : "[^/]");
      } else if (c == '[') {
        next = glob.indexOf(']', i) + 1;
        require(next > 0, "a ] is missing", glob);
        regex.append(toCharacterClass(glob.substring(i + 1, next - 1)));
      } else if (c == '{') {
        regex.append("(?:");
        openGroups++;
      } else if (openGroups > 0 && (c == ',' || c == '}')) {
        regex.append(c == ',' ? '|' : ')');
        openGroups -= c == '}' ? 1 : 0;
      } else if (c == '\\') {
        require(next < glob.length(), "nothing follows the last \\", glob);
        regex.append(literal(glob.codePointAt(next)));
        next = glob.offsetByCodePoints(next, 1);
      } else {
        regex.append(literal(c));
      }
      i = next;
    }
    require(openGroups == 0, "a } is missing", glob);
    return regex.toString();
  }

  private static String toCharacterClass(String members) {
    boolean isNegated = members.startsWith("!");
    StringBuilder regex = new StringBuilder(isNegated ? "(?!/)[^" : "(?!/)[");
    require(members.length() > (isNegated ? 1 : 0), "the brackets are empty", members);
    members
        .codePoints()
        .skip(isNegated ? 1 : 0)
        .forEach(c -> regex.append(c == '-' ? "-" : literal(c)));
    return regex.append(']').toString();
  }

  private static String literal(int codePoint) {
    return "\\x{" + Integer.toHexString(codePoint) + "}";
  }

  private static void require(boolean isRight, String problem, String glob) {
    if (!isRight) {
      throw new PatternSyntaxException(problem, glob, -1);
    }
  }

  /** A path that ends a match after {@link #MAX_STEPS}, because a match cannot be interrupted. */
  private static final class Limited implements CharSequence {
    private final String path;
    private int steps;

    Limited(String path) {
      this.path = path;
    }

    @Override
    public char charAt(int index) {
      if (++steps > MAX_STEPS) {
        throw new TooComplex();
      }
      return path.charAt(index);
    }

    @Override
    public int length() {
      return path.length();
    }

    @Override
    public CharSequence subSequence(int start, int end) {
      return path.subSequence(start, end);
    }

    @Override
    public String toString() {
      return path;
    }
  }
}
