package dev.mesh.task.builtin;

import dev.mesh.failures.Failures;
import dev.mesh.protocols.raft.Input;
import dev.mesh.protocols.tasks.workflows.Outcomes;
import dev.mesh.task.InvalidTaskException;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.TaskView;
import dev.mesh.task.Tasks;
import dev.mesh.task.TypedHandler;
import dev.mesh.task.ledger.Notification;
import dev.mesh.task.service.NotifySettings;
import dev.mesh.task.telemetry.TraceHeaders;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.net.http.HttpTimeoutException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * Notifies a URL that a task has ended: posts {@code {"id", "kind", "status"}}. The header {@value
 * #SIGNATURE} has the HMAC-SHA256 of the body in hexadecimal, with the configured secret as its
 * key. Any status outside 200 to 299 is a failure, after which the mesh tries again. So is an
 * answer that does not end in time.
 */
public final class NotifyKind implements TypedHandler<Notification> {
  static final String SIGNATURE = "Mesh-Signature";

  private static final String ALGORITHM = "HmacSHA256";
  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  private final Tasks tasks;
  private final NotifySettings settings;
  private final Duration timeout;
  private final HttpClient http;

  public NotifyKind(Tasks tasks, NotifySettings settings) {
    this(tasks, settings, TIMEOUT);
  }

  NotifyKind(Tasks tasks, NotifySettings settings, Duration timeout) {
    this.timeout = timeout;
    this.tasks = tasks;
    this.settings = settings;
    // By default the JDK asks for an upgrade to HTTP/2, and some servers then drop the body.
    this.http =
        HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .connectTimeout(timeout)
            .build();
  }

  @Override
  public CompletionStage<?> handle(Input<Notification> input) throws Exception {
    Notification call = input.payload();
    Optional<InvalidTaskException> refusal = settings.refusal(call.url());
    if (refusal.isPresent()) {
      throw new PermanentFailure(refusal.get().getMessage());
    }
    // The ledger stores this step when the task ends. Only a migrated notification may lack it.
    byte[] body = input.task().step(Outcomes.REPORT_STEP, () -> body(call.task()));
    return post(call.url(), body);
  }

  /** Posts a signed body, and returns the status of the answer. */
  CompletionStage<Integer> post(URI url, byte[] body) throws GeneralSecurityException {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(url)
            .header("Content-Type", "application/json")
            .header(SIGNATURE, sign(body))
            .POST(BodyPublishers.ofByteArray(body));
    TraceHeaders.current().forEach(request::header);
    CompletableFuture<HttpResponse<Void>> call =
        http.sendAsync(request.build(), BodyHandlers.discarding());
    // A request's own time-out ends with the headers of the answer.
    return call.thenApply(response -> checkedStatus(url, response))
        .orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS)
        .exceptionallyCompose(failure -> {
          call.cancel(true); // closes the connection
          return CompletableFuture.failedStage(
              failure instanceof TimeoutException ? late(url) : failure);
        });
  }

  private HttpTimeoutException late(URI url) {
    return new HttpTimeoutException(
        "%s gave no whole answer in %d s".formatted(url, timeout.toSeconds()));
  }

  private byte[] body(String id) throws Exception {
    try {
      TaskView task = tasks.get(id).toCompletableFuture().get();
      return Outcomes.report(task.id(), task.kind(), task.status().text()).toArray();
    } catch (ExecutionException e) {
      throw Failures.unwrap(e) instanceof Exception cause ? cause : e;
    }
  }

  private String sign(byte[] body) throws GeneralSecurityException {
    Mac mac = Mac.getInstance(ALGORITHM);
    mac.init(new SecretKeySpec(settings.secret().getBytes(StandardCharsets.UTF_8), ALGORITHM));
    return HexFormat.of().formatHex(mac.doFinal(body));
  }

  private static int checkedStatus(URI url, HttpResponse<Void> response) {
    int status = response.statusCode();
    if (status < 200 || status > 299) {
      throw new IllegalStateException(url + " answered with status " + status);
    }
    return status;
  }
}
