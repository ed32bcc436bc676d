package dev.mesh.client;

import dev.mesh.wire.Refusal;
import dev.mesh.wire.SafeForm;
import java.net.URI;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;

/**
 * Gives a request the form that passes a proxy unharmed. Proxies decode and tidy up paths, and
 * repeat a PUT or a DELETE whose answer is lost. Peers before 0.4 refuse these forms, and get the
 * plain ones. Thread-safe.
 */
final class SafeForms {
  /** Dots alone, or an encoded slash, backslash, semicolon or control character. */
  private static final Pattern FRAGILE = Pattern.compile("^\\.\\.?$|%(2F|5C|3B|7F|[01])");

  private static final Set<Integer> NOT_UNDERSTOOD = Set.of(400, 404, 405);

  /** The method of a request, and its encoded path and query. */
  record Line(String method, String target) {
    Line with(String parameter, String value) {
      return new Line(
          method, target + (target.contains("?") ? "&" : "?") + parameter + "=" + value);
    }
  }

  private final Set<URI> oldPeers = ConcurrentHashMap.newKeySet();

  /** Returns the form of a request for a peer; most requests need no other. */
  Line of(Line plain, boolean isRepeatable, URI peer) {
    if (oldPeers.contains(peer)) {
      return plain;
    }
    Line line = withNamesInQuery(plain);
    boolean mayBeRepeated = line.method().equals("PUT") || line.method().equals("DELETE");
    return mayBeRepeated && !isRepeatable
        ? new Line("POST", line.target()).with(SafeForm.METHOD, line.method())
        : line;
  }

  private static Line withNamesInQuery(Line plain) {
    if (!plain.target().contains("%") && !plain.target().contains(".")) {
      return plain;
    }
    String path = plain.target().split("\\?", 2)[0];
    String[] segments = path.split("/", -1);
    if (Arrays.stream(segments).noneMatch(FRAGILE.asPredicate())) {
      return plain;
    }
    List<String> names = new ArrayList<>();
    for (int i = 0; i < segments.length; i++) {
      if (FRAGILE.matcher(segments[i]).find() || segments[i].equals(SafeForm.PLACEHOLDER)) {
        names.add(segments[i].replace("+", "%2B").replace("&", "%26"));
        segments[i] = SafeForm.PLACEHOLDER;
      }
    }
    String query = plain.target().substring(path.length());
    Line line = new Line(plain.method(), String.join("/", segments) + query);
    for (String name : names) {
      line = line.with(SafeForm.SEGMENT, name);
    }
    return line;
  }

  /** Notices that a peer has been upgraded. */
  void answered(URI peer, HttpResponse<?> response) {
    if (!oldPeers.isEmpty() && isOfNewPeer(response)) {
      oldPeers.remove(peer);
    }
  }

  /** Returns whether a peer has refused a safe form that it may accept as a plain one. */
  boolean needsPlainForm(URI peer, HttpResponse<?> response, Refusal refusal) {
    if (isOfNewPeer(response)) {
      return refusal.subject().filter(Refusal.ROUTE::equals).isPresent(); // the dots were no name
    }
    boolean isOld = NOT_UNDERSTOOD.contains(response.statusCode()) && !refusal.error().isEmpty();
    if (isOld) {
      oldPeers.add(peer);
    }
    return isOld;
  }

  private static boolean isOfNewPeer(HttpResponse<?> response) {
    return response.headers().firstValue(SafeForm.API_HEADER).isPresent();
  }
}
