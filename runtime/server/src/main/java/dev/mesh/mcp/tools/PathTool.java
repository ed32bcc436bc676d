package dev.mesh.mcp.tools;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.protocols.swarm.Reservations;
import dev.mesh.protocols.swarm.Reservations.Reservation;
import dev.mesh.wire.JsonFields;
import dev.mesh.wire.WireException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/** The tool {@code reserve_paths}: reserves file paths for an agent, or releases them. */
final class PathTool {
  private static final Duration DEFAULT_TTL = Duration.ofMinutes(30);
  private static final Duration MAX_TTL = Duration.ofDays(1);

  private PathTool() {}

  static CompletionStage<ObjectNode> reserve(ToolCall call) {
    String agent = call.name();
    if (JsonFields.flag(call.arguments, "release").orElse(false)) {
      return call.swarm()
          .updateReservations(it -> it.release(agent, call.texts("paths")))
          .thenApply(rest -> own(agent, rest));
    }
    List<Reservation> wanted = wanted(call);
    return call.session()
        .thenCompose(member -> call.swarm().updateReservations(it -> it.reserve(wanted)))
        .thenApplyAsync(
            now -> {
              List<Reservation> clashes = now.clashes(wanted);
              return own(agent, now)
                  .put("granted", clashes.isEmpty())
                  .set("clashes", write(clashes));
            },
            Thread::startVirtualThread);
  }

  private static List<Reservation> wanted(ToolCall call) {
    if (call.texts("paths").isEmpty()) {
      throw WireException.missing("paths", "[\"src/api/**\"]");
    }
    Duration ttl = call.duration("ttl", TimeUnit.SECONDS).orElse(DEFAULT_TTL);
    if (ttl.toSeconds() < 1 || ttl.compareTo(MAX_TTL) > 0) {
      throw Problem.invalid(
          "the ttl %s is not in 1s to 24h; reserve the paths again to keep them longer"
              .formatted(ttl));
    }
    boolean exclusive = !call.text("mode").equals(Optional.of("shared"));
    long nowMillis = call.mesh.now().toEpochMilli();
    return call.texts("paths").stream()
        .map(path ->
            new Reservation(call.name(), path, exclusive, nowMillis + ttl.toMillis(), nowMillis, 0))
        .toList();
  }

  private static ObjectNode own(String agent, Reservations reservations) {
    return JsonResponses.object()
        .set(
            "yours",
            write(reservations.all().stream().filter(it -> it.agent().equals(agent)).toList()));
  }

  static ArrayNode write(List<Reservation> reservations) {
    ArrayNode json = JsonNodeFactory.instance.arrayNode();
    for (Reservation it : reservations) {
      json.addObject()
          .put("agent", it.agent())
          .put("path", it.path())
          .put("mode", it.exclusive() ? "exclusive" : "shared")
          .put("until", Instant.ofEpochMilli(it.untilMillis()).toString());
    }
    return json;
  }
}
