package dev.mesh.client;

import dev.mesh.causes.Causes;
import dev.mesh.client.ClientException.Reason;
import dev.mesh.task.TasksException;
import dev.mesh.task.json.NewTask;
import dev.mesh.task.json.SignalFields;
import dev.mesh.wire.Refusal;
import dev.mesh.wire.SafeForm;
import java.io.IOException;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpResponse;
import java.net.http.HttpTimeoutException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import javax.net.ssl.SSLException;

/**
 * The reason why one peer has not fulfilled a request.
 *
 * @param remedy what the user can do; empty if {@code why} already includes the remedy
 * @param isTemporary whether the same request may succeed later
 * @param code see {@link ClientException#code}
 * @param subject see {@link Refusal#subject}; may be empty
 * @param rejection becomes the cause of the exception
 */
record Failure(
    URI peer,
    Reason reason,
    String why,
    String remedy,
    boolean isTemporary,
    String code,
    String subject,
    Optional<TasksException.Rejected> rejection) {
  /** The JDK's message for a connection that the server closed. */
  private static final String CONNECTION_CLOSED = "HTTP/1.1 header parser received no bytes";

  /** How a peer of 0.3 refuses the features that come as query parameters. */
  private static final Pattern NEW_PARAMETER =
      Pattern.compile("this request has no query parameter '(tag|tagged|withState|wait)'");

  private static final Set<Integer> RETRIED_STATUS = Set.of(429, 503);
  private static final Set<Integer> GATEWAY_STATUS = Set.of(502, 503, 504);

  private Failure(URI peer, Reason reason, String why, String remedy, boolean isTemporary) {
    this(peer, reason, why, remedy, isTemporary, "", "", Optional.empty());
  }

  /**
   * Explains an answer with an error status, which may also come from a proxy or another server.
   */
  static Failure refusal(URI peer, HttpResponse<?> response, Refusal problem) {
    int status = response.statusCode();
    if (isOfGateway(response, problem)) {
      return new Failure(
          peer,
          status == 504 ? Reason.TIMED_OUT : Reason.UNAVAILABLE,
          "the proxy has no answer from a peer (status %d)".formatted(status),
          "start a peer behind it, or name another address",
          true);
    }
    String code = problem.error();
    String message = problem.message();
    String subject = problem.subject().or(() -> subjectIn(problem.message())).orElse("");
    // Only a 404 in the form of the mesh, from a route that exists, says that a thing is missing.
    boolean isMissing = !code.isEmpty() && !message.isEmpty() && !subject.equals(Refusal.ROUTE);
    if (message.isEmpty()) {
      message = "'%s' answered with status %d; is it a peer?".formatted(response.uri(), status);
    } else if (status == 404 && !isMissing) {
      message += "; is '%s' the address of a peer of this release?".formatted(peer);
    } else if (message.startsWith("this request has no query parameter '" + NewTask.WITH_HEADERS)) {
      message =
          "the peer at %s knows no headers; upgrade all peers to 0.5 (%s)".formatted(peer, message);
    } else if (message.startsWith(
        "this request has no query parameter '" + SignalFields.WITH_HEADERS)) {
      message =
          "the peer at %s knows no headers of signals; upgrade all peers to 0.6".formatted(peer);
    } else if (message.startsWith("this request has no query parameter '" + NewTask.WITH_AGAIN)) {
      message = "the peer at %s cannot start an id again; upgrade all peers to 0.7".formatted(peer);
    } else if (NEW_PARAMETER.matcher(message).lookingAt()
        && response.headers().firstValue(SafeForm.API_HEADER).isEmpty()) {
      message =
          "the peer at %s knows no tags, states in lists or replies; upgrade all peers to 0.4 (%s)"
              .formatted(peer, message);
    }
    Reason reason =
        switch (status) {
          case 400, 413 -> code.equals("full") ? Reason.FAILED : Reason.INVALID;
          case 404 -> isMissing ? Reason.NOT_FOUND : Reason.FAILED;
          case 503 -> Reason.UNAVAILABLE;
          default -> Reason.FAILED;
        };
    boolean isTemporary = RETRIED_STATUS.contains(status) && !code.equals(Refusal.NO_ROOM);
    Optional<TasksException.Rejected> rejection =
        problem
            .reason()
            .filter(any -> code.equals(Refusal.REJECTED))
            .map(it -> new TasksException.Rejected(problem.message(), it, problem.setAside()));
    return new Failure(peer, reason, message, "", isTemporary, code, subject, rejection);
  }

  /** Returns whether a proxy says that it could not reach a peer, or has lost it. */
  static boolean isOfGateway(HttpResponse<?> response, Refusal problem) {
    int status = response.statusCode();
    return GATEWAY_STATUS.contains(status) && (status != 503 || problem.error().isEmpty());
  }

  /** Explains the refusal of one task of a batch, which has no status of its own. */
  static ClientException ofItem(Refusal item) {
    Reason reason =
        switch (item.error()) {
          case "invalid", "too-large" -> Reason.INVALID;
          case "not-found" -> Reason.NOT_FOUND;
          case "read-only", "unavailable", "starting" -> Reason.UNAVAILABLE;
          default -> Reason.FAILED;
        };
    boolean isTemporary = reason == Reason.UNAVAILABLE || item.error().equals("too-much");
    return new ClientException(
        reason, item.message(), item.outcomeKnown().orElse(true), isTemporary, item.error(), "");
  }

  /** Explains a stale answer that the caller must not get, whatever its status. */
  static Failure stale(URI peer, Refusal why) {
    return new Failure(
        peer, Reason.UNAVAILABLE, why.message(), "", true, why.error(), "", Optional.empty());
  }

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
        "start one with 'mesh up' or name another with --mesh or MESH_URL"
            + (mayNeedTls ? "; a secure peer needs https and --keys" : ""),
        true);
  }

  ClientException alone(boolean outcomeKnown) {
    ClientException failure =
        new ClientException(
            reason,
            remedy.isEmpty() ? why : peer + ": " + why + "; " + remedy,
            outcomeKnown,
            isTemporary,
            code,
            subject);
    rejection.ifPresent(failure::initCause);
    return failure;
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
        failures.stream().anyMatch(Failure::isTemporary),
        main.code(),
        main.subject());
  }

  /** Finds the {@link Refusal#subject}, which peers of 0.2 and 0.3 do not send, in their words. */
  private static Optional<String> subjectIn(String message) {
    if (message.startsWith("there is no route ")) {
      return Optional.of(Refusal.ROUTE);
    }
    return Optional.of(Refusal.NAME).filter(any -> message.startsWith("your token has the name "));
  }
}
