package dev.mesh.client;

import dev.mesh.client.ClientException.Reason;
import java.io.IOException;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpTimeoutException;
import java.util.List;
import java.util.stream.Collectors;
import javax.net.ssl.SSLException;

/**
 * The reason why one peer has not fulfilled a request.
 *
 * @param remedy what the user can do; empty if {@code why} already includes the remedy
 * @param isTemporary whether the same request may succeed later
 */
record Failure(URI peer, Reason reason, String why, String remedy, boolean isTemporary) {
  /** The JDK's message for a connection that the server closed. */
  private static final String CONNECTION_CLOSED = "HTTP/1.1 header parser received no bytes";

  static Failure timeout(URI peer, HttpTimeoutException e) {
    return e instanceof HttpConnectTimeoutException
        ? unreachable(peer, e)
        : new Failure(
            peer,
            Reason.TIMED_OUT,
            "no answer in time; the request may have taken effect",
            "",
            true);
  }

  static Failure unreachable(URI peer, IOException e) {
    if (e instanceof SSLException) {
      return new Failure(
          peer,
          Reason.UNAVAILABLE,
          "TLS has failed (%s)".formatted(Causes.describe(e).replaceAll(".*Exception: ", "")),
          "name the mesh's ca.pem with --keys, and use a host that the peer's certificate lists",
          false);
    }
    boolean mayNeedTls = !(e instanceof ConnectException) && !peer.getScheme().equals("https");
    return new Failure(
        peer,
        Reason.UNAVAILABLE,
        "no peer answers (%s)"
            .formatted(Causes.describe(e).replace(CONNECTION_CLOSED, "the connection was closed")),
        "start one with 'mesh up' or name another with --mesh"
            + (mayNeedTls ? "; a secure peer needs https and --keys" : ""),
        true);
  }

  ClientException alone(boolean outcomeKnown) {
    return new ClientException(
        reason,
        remedy.isEmpty() ? why : peer + ": " + why + "; " + remedy,
        outcomeKnown,
        isTemporary);
  }

  /**
   * Combines the failures of all peers. If some peer answered, the exception gets the {@link
   * Reason} of that peer's failure.
   */
  static ClientException together(List<Failure> failures, boolean outcomeKnown) {
    Failure main =
        failures.stream().filter(it -> it.remedy().isEmpty()).findFirst().orElse(failures.get(0));
    if (failures.size() == 1) {
      return main.alone(outcomeKnown);
    }
    String each =
        failures.stream()
            .map(it -> "\n  " + it.peer() + ": " + it.why())
            .collect(Collectors.joining());
    String remedy = main.remedy().isEmpty() ? "" : "\n" + main.remedy();
    return new ClientException(
        main.reason(),
        "all peers failed:" + each + remedy,
        outcomeKnown,
        failures.stream().anyMatch(Failure::isTemporary));
  }
}
