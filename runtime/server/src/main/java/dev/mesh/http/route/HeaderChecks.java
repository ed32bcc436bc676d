package dev.mesh.http.route;

import dev.mesh.http.api.Problem;
import dev.mesh.http.wire.Exchange;
import dev.mesh.task.json.Place;
import dev.mesh.wire.TypeFields;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Refuses the headers that would change the meaning of a request, and that no route heeds. */
public final class HeaderChecks {
  /** Other values, such as {@code utf-8}, are common mistakes that change no byte. */
  private static final Set<String> CODINGS =
      Set.of(
          "aes128gcm",
          "br",
          "bzip2",
          "compress",
          "dcb",
          "dcz",
          "deflate",
          "exi",
          "gzip",
          "lz4",
          "pack200-gzip",
          "snappy",
          "x-compress",
          "x-gzip",
          "xz",
          "zstd");

  private static final Pattern FROM_START = Pattern.compile("bytes 0-(\\d{1,18})/(\\d{1,18})");

  private HeaderChecks() {}

  /** Checks that a request's body is the whole content, as it is meant. */
  public static void checkBody(Exchange request) {
    for (String header : request.headers("Content-Encoding")) {
      for (String coding : header.split(",", -1)) {
        if (CODINGS.contains(coding.strip().toLowerCase(Locale.ROOT))) {
          throw new Problem(
              415,
              "content-type",
              "the Content-Encoding '%s' is not supported; send the body unencoded, or leave the header out to store these very bytes"
                  .formatted(coding.strip()));
        }
      }
    }
    for (String range : request.headers("Content-Range")) {
      Matcher ends = FROM_START.matcher(range);
      if (!ends.matches() || Long.parseLong(ends.group(1)) + 1 != Long.parseLong(ends.group(2))) {
        throw Problem.invalid(
            "the Content-Range '%.100s' is not supported; send the whole body".formatted(range));
      }
    }
  }

  /**
   * Does the same for JSON, unless that begins like an object or an array. A proxy that unpacks a
   * body may leave its header, and a part of a document fails when it is parsed.
   */
  public static byte[] checkJson(Exchange request, byte[] json) {
    int first = 0;
    while (first < json.length && Character.isWhitespace(json[first])) {
      first++;
    }
    if (first < json.length && json[first] != '{' && json[first] != '[') {
      checkBody(request);
    }
    return json;
  }

  /** A star asks whether a thing exists, which decides nothing unless a write replaces things. */
  static void checkConditions(Route route, Exchange request) {
    if (route.method().equals("GET") || route.has(Route.Trait.CONDITIONAL)) {
      return;
    }
    boolean replaces = route.method().equals("PUT");
    String match = request.header("If-Match").orElse(null);
    if (match != null && (replaces || !match.equals("*"))) {
      throw cannotCheck("If-Match: " + match);
    } else if (replaces && request.header("If-None-Match").orElse("").equals("*")) {
      throw cannotCheck("If-None-Match: *");
    }
  }

  private static Problem cannotCheck(String header) {
    return Problem.invalid(
        "this route cannot check '%.100s'; leave the header out".formatted(header));
  }

  /** Refuses an unknown wish for the form of large values, or of notes on types. */
  static void checkValues(Exchange exchange) {
    checkWish(exchange, Place.HEADER, Place.REFERENCES);
    checkWish(exchange, TypeFields.HEADER, TypeFields.FIELDS);
  }

  private static void checkWish(Exchange exchange, String header, String known) {
    Optional<String> wish = exchange.header(header);
    if (wish.isPresent() && !wish.get().equals(known)) {
      throw Problem.invalid(
          "the header %s is '%.60s'; send it as '%s', or leave it out"
              .formatted(header, wish.get(), known));
    }
  }
}
