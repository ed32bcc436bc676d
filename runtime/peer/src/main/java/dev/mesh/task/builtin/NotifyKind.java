package dev.mesh.task.builtin;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import dev.mesh.persistence.Failures;
import dev.mesh.task.InvalidTaskException;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.TaskView;
import dev.mesh.task.Tasks;
import dev.mesh.task.TypedHandler;
import dev.mesh.task.service.Notification;
import dev.mesh.task.service.NotifySettings;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/**
 * Notifies a URL that a task has ended: posts {@code {"id", "kind", "status"}}. The header {@value
 * #SIGNATURE} has the HMAC-SHA256 of the body in hexadecimal, with the configured secret as its
 * key. Any status outside 200 to 299 is a failure, after which the mesh tries again.
 */
public final class NotifyKind implements TypedHandler<Notification> {
  static final String SIGNATURE = "Mesh-Signature";

  private static final String ALGORITHM = "HmacSHA256";
  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  private final Tasks tasks;
  private final NotifySettings settings;
  private final HttpClient http;

  public NotifyKind(Tasks tasks, NotifySettings settings) {
    this.tasks = tasks;
    this.settings = settings;
    this.http = HttpClient.newBuilder().connectTimeout(TIMEOUT).sslContext(tls()).build();
  }

  @Override
  public CompletionStage<?> handle(Input<Notification> input) throws Exception {
    Notification call = input.payload();
    Optional<InvalidTaskException> refusal = settings.refusal(call.url());
    if (refusal.isPresent()) {
      throw new PermanentFailure(refusal.get().getMessage());
    }
    // A step stores the body, because the mesh may drop the ended task before the URL answers.
    byte[] body = input.task().step("body", () -> body(call.task()));
    HttpRequest request =
        HttpRequest.newBuilder(call.url())
            .timeout(TIMEOUT)
            .header("Content-Type", "application/json")
            .header(SIGNATURE, sign(body))
            .POST(BodyPublishers.ofByteArray(body))
            .build();
    return http.sendAsync(request, BodyHandlers.discarding())
        .thenApply(response -> checkedStatus(call.url(), response));
  }

  private byte[] body(String id) throws Exception {
    try {
      TaskView task = tasks.get(id).toCompletableFuture().get();
      return Json.bytes(
          JsonNodeFactory.instance
              .objectNode()
              .put("id", task.id())
              .put("kind", task.kind())
              .put("status", task.status().text()));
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

  /**
   * Returns a TLS context with the JDK's default CA certificates. The script {@code bin/mesh}
   * starts peers without a trust store, because only this class needs one. In that case, this
   * method loads the certificates itself.
   */
  private static SSLContext tls() {
    try {
      if (!"NONE".equals(System.getProperty("javax.net.ssl.trustStore"))) {
        return SSLContext.getDefault();
      }
      Path file = Path.of(System.getProperty("java.home"), "lib", "security", "cacerts");
      TrustManagerFactory trust =
          TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      trust.init(KeyStore.getInstance(file.toFile(), (char[]) null));
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(null, trust.getTrustManagers(), null);
      return context;
    } catch (GeneralSecurityException | IOException e) {
      throw new IllegalStateException("cannot read the certificates of the JDK", e);
    }
  }
}
