package dev.mesh.client;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.task.usercode.HandlerCalls;
import dev.mesh.wire.Refusal;
import java.lang.System.Logger.Level;
import java.net.URI;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/**
 * The rules for answers that a peer without a majority gives from its own copy. {@link MeshClient}
 * asks the other peers before it returns such an answer. Thread-safe.
 */
final class StaleAnswers {
  /** The reads that ask for a stale answer, or for one peer's view of the others. */
  private static final Pattern WANTED =
      Pattern.compile("[?&]consistency=stale(&|$)|^/v1/(peers|upgrade)$");

  /** The codes of the refusals that beat a stale answer. */
  static final Set<String> FINAL = Set.of("not-found", "gone", "unauthorized", "forbidden");

  /** What a handler gets in place of a stale answer. */
  static final Refusal REFUSAL =
      new Refusal(
          "read-only",
          "the peer reaches no majority, and a handler must not act on its stale answer; try again later, or name more peers",
          Optional.of(true),
          Optional.empty());

  private static final Set<String> OPEN = Set.of("queued", "awarded", "running");

  private long nextWarningNanos = System.nanoTime();

  /** Returns whether an answer is stale, although the read has not asked for that. */
  static boolean isStale(String path, HttpResponse<?> response) {
    return response.headers().firstValue("Mesh-Stale").isPresent() && !WANTED.matcher(path).find();
  }

  /**
   * Returns whether this thread may get a stale answer if no peer has a fresh one. A handler may
   * learn only that its wait for a task goes on.
   */
  static boolean isLastResort(Duration wait, Supplier<JsonNode> answer) {
    return !HandlerCalls.isOnThisThread()
        || (!wait.isZero() && OPEN.contains(answer.get().path("status").asText()));
  }

  /** Logs that reads leave a peer, at most once a minute. */
  void warn(URI peer) {
    if (isWarningDue()) {
      System.getLogger(RemoteMesh.class.getName())
          .log(
              Level.WARNING,
              "{0} may lack the latest changes; reads look for a peer with a majority",
              peer);
    }
  }

  private synchronized boolean isWarningDue() {
    long nowNanos = System.nanoTime();
    boolean isDue = nowNanos - nextWarningNanos >= 0;
    if (isDue) {
      nextWarningNanos = nowNanos + TimeUnit.MINUTES.toNanos(1);
    }
    return isDue;
  }
}
