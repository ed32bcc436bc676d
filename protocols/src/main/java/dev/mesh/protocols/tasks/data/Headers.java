package dev.mesh.protocols.tasks.data;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * The texts that travel from a caller to its task, and on to the task's children. They are no part
 * of the task's identity, and need level 3. Immutable.
 *
 * @param all the values by their names, in the order of the names
 */
public record Headers(Map<String, String> all) {
  public static final int MAX = 16;

  /** The size of all names and values together, in bytes of UTF-8. */
  public static final int MAX_BYTES = 8_192;

  public static final Headers NONE = new Headers(Map.of());

  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9._-]{1,100}");

  public Headers {
    all = all.isEmpty() ? Map.of() : Collections.unmodifiableMap(new TreeMap<>(all));
  }

  public boolean isEmpty() {
    return all.isEmpty();
  }

  /** Returns the size of all names and values in UTF-8. */
  public long bytes() {
    return all.entrySet().stream()
        .mapToLong(it -> Bytes.utf8(it.getKey() + it.getValue()).length())
        .sum();
  }

  /** Returns why a task cannot have these headers. Names no value, because it may be private. */
  public Optional<String> refusal() {
    for (Map.Entry<String, String> header : all.entrySet()) {
      String name = header.getKey();
      Bytes value = Bytes.utf8(header.getValue());
      if (!NAME.matcher(name).matches()) {
        return Optional.of(
            "'%.120s' is not the name of a header; use 1 to 100 letters, digits, '.', '_' or '-'"
                .formatted(name));
      } else if (!value.asUtf8().equals(header.getValue())) {
        return Optional.of(
            "the value of header '%s' has half of a surrogate pair; give it whole characters"
                .formatted(name));
      }
    }
    if (all.size() > MAX) {
      return Optional.of(
          "%s headers are more than the %s that a task can have; leave some out"
              .formatted(all.size(), MAX));
    } else if (bytes() > MAX_BYTES) {
      return Optional.of(
          "the headers have %s bytes, more than %s; put large values into the payload"
              .formatted(bytes(), MAX_BYTES));
    }
    return Optional.empty();
  }

  /** Returns the headers of a child, whose own values come first. */
  public Headers inheriting(Headers parent) {
    Map<String, String> merged = new TreeMap<>(parent.all);
    merged.putAll(all);
    return new Headers(merged);
  }

  public void writeTo(BinaryWriter out) {
    out.list(all.entrySet(), (it, to) -> to.text(it.getKey()).text(it.getValue()));
  }

  public static Headers readFrom(BinaryReader in) {
    return new Headers(Tags.readMap(in));
  }
}
