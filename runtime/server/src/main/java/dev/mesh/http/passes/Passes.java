package dev.mesh.http.passes;

import dev.mesh.http.access.Caller;
import dev.mesh.http.access.Tokens;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.Json;
import dev.mesh.memory.Consistency;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.security.PeerKeys;
import dev.mesh.served.ServedPeer;
import dev.mesh.task.TaskView;
import dev.mesh.wire.JsonFields;
import dev.mesh.wire.Wire;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Stores passes in the shared memory, each under the hash of its secret and with a time to live.
 * The bounds of the memory limit their number. Thread-safe.
 *
 * @param keys the keys of a secure mesh; empty while security is off
 */
public record Passes(ServedPeer mesh, Tokens tokens, Optional<PeerKeys> keys) {
  private static final String NAMESPACE = "mesh.passes";

  /** The answer to a request for a pass. The path has the secret. */
  record Issued(String path, Instant expires) {}

  /** Makes a pass for a task that the caller reaches. */
  CompletionStage<Issued> issue(Caller caller, String id, Pass.Grant grant, Duration ttl) {
    mesh.checkHas(Behaviour.SCOPES, "passes");
    String secret = Tokens.newSecret();
    Instant expires = mesh.now().plus(ttl).truncatedTo(ChronoUnit.MILLIS);
    Pass.Issuer issuer = new Pass.Issuer(caller.tokenHash(), caller.key());
    return mesh.tasks()
        .get(id)
        .thenApply(task -> Wire.write(new Pass(id, submissionOf(task), expires, issuer, grant)))
        .thenCompose(
            pass -> mesh.memory(NAMESPACE).put(Tokens.hash(secret), JsonFields.compact(pass), ttl))
        .thenApply(version -> new Issued(PassRoutes.PATH + secret, expires));
  }

  /** Returns the pass with a secret. It may no longer be valid, see {@link #issuerOf}. */
  CompletionStage<Pass> find(String secret) {
    return mesh.memory(NAMESPACE)
        .get(Tokens.hash(secret), Consistency.LINEARIZABLE)
        .thenApply(found -> found.orElseThrow(Passes::invalid).value())
        .thenApply(json -> Wire.parse("a pass", Json.readTree(json.toArray()), Pass.class));
  }

  /**
   * Returns the issuer of a pass. The stage fails if the pass has expired, or its issuer is
   * revoked.
   */
  CompletionStage<Caller> issuerOf(Pass pass) {
    Pass.Issuer issuer = pass.issuer();
    if (!mesh.now().isBefore(pass.expires())) {
      return CompletableFuture.failedStage(invalid());
    } else if (issuer.tokenHash().isPresent()) {
      return tokens
          .findByHash(issuer.tokenHash().get())
          .thenApply(it -> it.orElseThrow(Passes::invalid));
    }
    // A pass from the time before security was switched on has neither a token nor a key.
    boolean isValid =
        keys.map(
                all -> issuer.key().filter(it -> !all.revoked().contains(all.idOf(it))).isPresent())
            .orElse(true);
    return isValid
        ? CompletableFuture.completedStage(
            issuer.key().map(Caller::withKey).orElse(Caller.ANONYMOUS))
        : CompletableFuture.failedStage(invalid());
  }

  /** Checks that no other task has taken the id of the pass's task. */
  CompletionStage<Void> checkTask(Pass pass) {
    return mesh.tasks()
        .get(pass.task())
        .thenAccept(task -> {
          if (!submissionOf(task).equals(pass.submitted())) {
            throw new Problem(410, "gone", "the task of this pass has ended; ask for a new pass");
          }
        });
  }

  private static Instant submissionOf(TaskView task) {
    return task.history().get(0).time();
  }

  private static Problem invalid() {
    return new Problem(
        401, "unauthorized", "this pass is wrong, or no longer valid; ask for a new one");
  }
}
