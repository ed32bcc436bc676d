package dev.mesh.http.route;

import dev.mesh.http.api.Problem;
import dev.mesh.wire.JsonFields;
import dev.mesh.wire.SafeForm;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The decoded path and query of a request. The path is not normalized: {@code .}, {@code ..} and
 * empty segments are names like any other, because they may be ids or parts of keys.
 */
public record Target(List<String> segments, Map<String, List<String>> query) {
  /**
   * Decodes the target of a request line.
   *
   * @param sent one character for each byte that was sent
   * @throws Problem if the target is not percent-encoded UTF-8
   */
  public static Target parse(String sent) {
    int mark = sent.indexOf('?');
    String path = withoutOrigin(mark < 0 ? sent : sent.substring(0, mark));
    List<String> segments = new ArrayList<>();
    for (String segment : path.substring(1).split("/", -1)) {
      segments.add(decode(segment));
    }
    return new Target(segments, mark < 0 ? Map.of() : query(sent.substring(mark + 1)));
  }

  /** Puts the names from the query in the places of the path's placeholders. */
  Target withNames() {
    List<String> names = query.get(SafeForm.SEGMENT);
    int places = names == null ? 0 : Collections.frequency(segments, SafeForm.PLACEHOLDER);
    if (places == 0) {
      return this;
    } else if (places != names.size()) {
      throw Problem.invalid(
          "the path has %d of '*', and the query %d of 'segment'; give one name for each"
              .formatted(places, names.size()));
    }
    Iterator<String> next = names.iterator();
    List<String> named =
        segments.stream().map(it -> it.equals(SafeForm.PLACEHOLDER) ? next.next() : it).toList();
    return new Target(named, without(SafeForm.SEGMENT).query());
  }

  Target without(String parameter) {
    Map<String, List<String>> rest = new LinkedHashMap<>(query);
    rest.remove(parameter);
    return new Target(segments, rest);
  }

  /** Resolves {@code .} and {@code ..} as in a file system. */
  Target withoutDots() {
    List<String> resolved = new ArrayList<>();
    for (String segment : segments) {
      if (segment.equals("..") && !resolved.isEmpty()) {
        resolved.remove(resolved.size() - 1);
      } else if (!segment.equals(".") && !segment.equals("..")) {
        resolved.add(segment);
      }
    }
    return new Target(resolved, query);
  }

  /** Removes the scheme and the host, which a proxy may send. */
  private static String withoutOrigin(String path) {
    if (path.startsWith("/")) {
      return path;
    }
    int scheme = path.indexOf("://");
    if (scheme < 0) {
      throw Problem.invalid("the path '%.100s' must begin with a slash".formatted(path));
    }
    int slash = path.indexOf('/', scheme + "://".length());
    return slash < 0 ? "/" : path.substring(slash);
  }

  private static Map<String, List<String>> query(String sent) {
    Map<String, List<String>> query = new LinkedHashMap<>();
    for (String pair : sent.replace('+', ' ').split("&", -1)) {
      if (!pair.isEmpty()) {
        int equals = pair.indexOf('=');
        query
            .computeIfAbsent(
                decode(equals < 0 ? pair : pair.substring(0, equals)), name -> new ArrayList<>(1))
            .add(equals < 0 ? "" : decode(pair.substring(equals + 1)));
      }
    }
    return query;
  }

  private static String decode(String encoded) {
    if (isPlain(encoded)) {
      return encoded;
    }
    ByteArrayOutputStream bytes = new ByteArrayOutputStream(encoded.length());
    for (int i = 0; i < encoded.length(); i++) {
      if (encoded.charAt(i) == '%') {
        bytes.write(hex(encoded, i + 1) << 4 | hex(encoded, i + 2));
        i += 2;
      } else {
        bytes.write(encoded.charAt(i));
      }
    }
    return JsonFields.utf8(bytes.toByteArray())
        .orElseThrow(
            () -> Problem.invalid("'%.200s' is not percent-encoded UTF-8".formatted(encoded)));
  }

  private static boolean isPlain(String encoded) {
    for (int i = 0; i < encoded.length(); i++) {
      if (encoded.charAt(i) == '%' || encoded.charAt(i) > '~') {
        return false;
      }
    }
    return true;
  }

  private static int hex(String encoded, int at) {
    int digit = at < encoded.length() ? Character.digit(encoded.charAt(at), 16) : -1;
    if (digit < 0) {
      throw Problem.invalid(
          "'%.200s' has a %% that is not followed by two hexadecimal digits; write %%25 for a %%"
              .formatted(encoded));
    }
    return digit;
  }
}
