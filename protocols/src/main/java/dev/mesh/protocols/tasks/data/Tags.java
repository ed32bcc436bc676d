package dev.mesh.protocols.tasks.data;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * The names and values by which lists find a task. They need level 2. Immutable.
 *
 * @param given the tags of the submission, and for a child those of its parent
 * @param added the tags that the handler has set, which hide given ones. A repeated submission need
 *     not have them. An empty value stands for a given tag that the handler has removed
 */
public record Tags(Map<String, String> given, Map<String, String> added) {
  public static final int MAX = 16;

  /** The longest value, in characters. */
  public static final int MAX_VALUE = 200;

  public static final Tags NONE = of(Map.of());

  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9._-]{1,100}");

  public Tags {
    given = sorted(given);
    added = sorted(added);
  }

  public static Tags of(Map<String, String> given) {
    return new Tags(given, Map.of());
  }

  private static Map<String, String> sorted(Map<String, String> tags) {
    return tags.isEmpty() ? Map.of() : Collections.unmodifiableMap(new TreeMap<>(tags));
  }

  private static Map<String, String> merged(
      Map<String, String> weaker, Map<String, String> stronger) {
    Map<String, String> all = new TreeMap<>(weaker);
    all.putAll(stronger);
    return all;
  }

  /** Returns why a task cannot have these tags. */
  public static Optional<String> refusal(Map<String, String> tags) {
    if (tags.size() > MAX) {
      return Optional.of(
          "%s tags are more than the %s that a task can have; leave some out"
              .formatted(tags.size(), MAX));
    }
    return tags.entrySet().stream()
        .flatMap(it -> refusal(it.getKey(), it.getValue()).stream())
        .findFirst();
  }

  private static Optional<String> refusal(String name, String value) {
    int length = value.codePointCount(0, value.length());
    if (!NAME.matcher(name).matches()) {
      return Optional.of(
          "'%.120s' is not the name of a tag; use 1 to 100 letters, digits, '.', '_' or '-'"
              .formatted(name));
    } else if (length == 0 || length > MAX_VALUE) {
      return Optional.of(
          "the value of tag '%s' has %s characters; give it 1 to %s"
              .formatted(name, length, MAX_VALUE));
    } else if (!Bytes.utf8(value).asUtf8().equals(value)) {
      return Optional.of(
          "the value of tag '%s' has half of a surrogate pair; give it whole characters"
              .formatted(name));
    }
    return Optional.empty();
  }

  public boolean isEmpty() {
    return given.isEmpty() && added.isEmpty();
  }

  /** Returns the tags that the task has now, in the order of their names. */
  public Map<String, String> all() {
    if (added.isEmpty()) {
      return given;
    }
    Map<String, String> all = merged(given, added);
    all.values().removeIf(String::isEmpty);
    return all;
  }

  /** Returns the tags after the handler has set one. */
  public Tags plus(String name, String value) {
    return new Tags(given, merged(added, Map.of(name, value)));
  }

  /** Returns the tags after the handler has removed one. */
  public Tags minus(String name) {
    Map<String, String> rest = new TreeMap<>(added);
    rest.remove(name);
    return given.containsKey(name) ? plus(name, "") : new Tags(given, rest);
  }

  /** Returns the same tags as given ones, which no later run has to set again. */
  public Tags settled() {
    return of(all());
  }

  /** Returns the tags of a child, whose own values come first. */
  public Tags inheriting(Tags parent) {
    return of(merged(parent.all(), all()));
  }

  public Bytes toBytes() {
    BinaryWriter out = new BinaryWriter(64);
    List.of(given, added)
        .forEach(tags ->
            out.list(tags.entrySet(), (it, to) -> to.text(it.getKey()).text(it.getValue())));
    return out.done();
  }

  public static Tags readFrom(BinaryReader in) {
    return new Tags(readMap(in), readMap(in));
  }

  static Map<String, String> readMap(BinaryReader in) {
    Map<String, String> tags = new LinkedHashMap<>();
    for (int left = in.count(); left > 0; left--) {
      tags.put(in.text(), in.text());
    }
    return tags;
  }
}
