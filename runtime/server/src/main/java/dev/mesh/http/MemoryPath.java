package dev.mesh.http;

import dev.mesh.http.api.Problem;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import org.apache.pekko.http.javadsl.model.HttpHeader;
import org.apache.pekko.http.javadsl.model.HttpRequest;

/**
 * The namespace and key in a request's path. A key may be any UTF-8 text, including slashes and
 * {@code ..}. Pekko HTTP would normalize such a path, so this class reads the raw path.
 *
 * @param key the key; empty if the request is about the whole namespace
 */
record MemoryPath(String namespace, Optional<String> key) {
  /** Pekko HTTP adds this header because {@link HttpServer} sets raw-request-uri-header. */
  private static final String RAW_URI = "Raw-Request-URI";

  private static final String ROOT = "/v1/memory/";

  static MemoryPath of(HttpRequest request) {
    String uri = request.getHeader(RAW_URI).map(HttpHeader::value).orElseThrow();
    String path = uri.substring(0, indexOrEnd(uri, '?'));
    int root = path.indexOf(ROOT);
    if (root < 0) {
      throw Problem.invalid("the path has no namespace; use /v1/memory/{namespace}/{key}");
    }
    String rest = path.substring(root + ROOT.length());
    int slash = indexOrEnd(rest, '/');
    Optional<String> key =
        slash == rest.length() ? Optional.empty() : Optional.of(decode(rest.substring(slash + 1)));
    return new MemoryPath(decode(rest.substring(0, slash)), key);
  }

  String requiredKey() {
    return key.orElseThrow(
        () -> Problem.invalid("the path has no key; use /v1/memory/%s/{key}".formatted(namespace)));
  }

  private static int indexOrEnd(String text, char wanted) {
    int at = text.indexOf(wanted);
    return at < 0 ? text.length() : at;
  }

  private static String decode(String encoded) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream(encoded.length());
    byte[] sent = encoded.getBytes(StandardCharsets.UTF_8);
    for (int i = 0; i < sent.length; i++) {
      if (sent[i] == '%') {
        bytes.write(hex(sent, i + 1, encoded) << 4 | hex(sent, i + 2, encoded));
        i += 2;
      } else {
        bytes.write(sent[i]);
      }
    }
    try {
      return StandardCharsets.UTF_8
          .newDecoder()
          .decode(ByteBuffer.wrap(bytes.toByteArray()))
          .toString();
    } catch (CharacterCodingException e) {
      throw Problem.invalid("'%s' is not percent-encoded UTF-8".formatted(encoded));
    }
  }

  private static int hex(byte[] sent, int at, String encoded) {
    int digit = at < sent.length ? Character.digit(sent[at], 16) : -1;
    if (digit < 0) {
      throw Problem.invalid(
          "'%s' has a %% that is not followed by two hexadecimal digits".formatted(encoded));
    }
    return digit;
  }
}
