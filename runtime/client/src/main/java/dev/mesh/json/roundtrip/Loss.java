package dev.mesh.json.roundtrip;

import java.util.regex.Pattern;

/**
 * The way in which a value would not arrive as it was. It never has a part of the value.
 *
 * @param path the field, like {@code lines[].price}; empty for the whole value
 * @param change what would happen there, and the remedy
 */
public record Loss(String path, String change, Weight weight) {
  /** Says when a value with a loss is refused. */
  public enum Weight {
    /** The value is equal, and only its order differs between processes. It is never refused. */
    ORDER,
    /** A strict kind refuses the value. */
    CHANGE,
    /** The value would be another class of its sealed type, and is always refused. */
    OTHER_SUBTYPE
  }

  /** Any other key of a map may be data, such as an address. */
  private static final Pattern NAME = Pattern.compile("[A-Za-z_]{1,40}");

  /** Returns the path of a field. */
  static String field(String path, String name) {
    return path.isEmpty() ? name : path + "." + name;
  }

  /** Returns the path of the value under a key. */
  public static String entry(String path, Object key) {
    return key instanceof String it && NAME.matcher(it).matches() ? field(path, it) : path + "[]";
  }

  /** Returns the path of the keys of a map. */
  public static String key(String path) {
    return field(path, "(key)");
  }

  /** Returns words that follow "the mesh". */
  public String describe(String place) {
    return "cannot keep %s as it is: %s%s"
        .formatted(place, path.isEmpty() ? "" : "at '%s', ".formatted(path), change);
  }
}
