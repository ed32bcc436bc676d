package dev.mesh.surface;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Duration;

/** The part of {@link Routes} that lists failed tasks by their errors, and retries a group. */
final class FailureRoutes {
  private FailureRoutes() {}

  /** Needs a failed task at the real peer. */
  static void use(RouteRecorder peer, RouteRecorder samples) {
    samples.ok("GET /v1/failures");
    String route = "POST /v1/failures/{id=%s}/retry";
    samples.ok(route.formatted("0123456789abcdef") + "?after=1~1~a");
    JsonNode failures =
        await()
            .pollDelay(Duration.ZERO)
            .until(() -> peer.ok("GET /v1/failures"), it -> !it.path("groups").isEmpty());
    assertEquals(16, failures.at("/groups/0/id").asText().length());
    assertEquals(0, peer.ok(route.formatted("0123456789abcdef")).path("retried").asInt(-1));
    peer.call(route.formatted("mail")).expect(400);
    peer.call(route.formatted("0123456789abcdef") + "?after=a").expect(400);
  }
}
