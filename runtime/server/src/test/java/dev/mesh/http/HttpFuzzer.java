package dev.mesh.http;

import com.code_intelligence.jazzer.api.FuzzedDataProvider;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.Json;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.body.LineSplitter;
import dev.mesh.http.json.DecisionForms;
import dev.mesh.http.route.Target;
import dev.mesh.mcp.MirroredHeaders;
import dev.mesh.protocols.swarm.Reservations;
import dev.mesh.task.json.NewTask;
import dev.mesh.wire.Wire;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;

/**
 * Fuzzes the bodies and paths that clients send. Each refusal must be a client error (4xx), never a
 * server error.
 */
public final class HttpFuzzer {
  private static final List<String> TASK_FIELDS =
      Wire.fields(NewTask.class).stream().sorted().toList();
  private static final List<String> OTHER_FIELDS =
      List.of("id", "type", "voters", "threshold", "deadline", "protocol", "key", "max", "per");

  private HttpFuzzer() {}

  public static void fuzzerTestOneInput(FuzzedDataProvider data) {
    try {
      switch (data.consumeInt(0, 5)) {
        case 0 -> NewTask.parse(object(data, TASK_FIELDS).put("kind", "echo"), Instant.now());
        case 1 -> DecisionForms.parse(object(data, OTHER_FIELDS).put("body", "b"), Instant.now());
        case 2 -> MirroredHeaders.of(Json.readTree(data.consumeRemainingAsBytes()));
        case 3 -> new LineSplitter(16).feed(data.consumeRemainingAsBytes());
        case 4 ->
            Target.parse(new String(data.consumeRemainingAsBytes(), StandardCharsets.ISO_8859_1));
        default ->
            Reservations.NONE.reserve(reservation("a", data)).reserve(reservation("b", data));
      }
    } catch (RuntimeException e) {
      if (Problem.of(e).status() >= 500) {
        throw e;
      }
    }
  }

  private static List<Reservations.Reservation> reservation(String agent, FuzzedDataProvider data) {
    return List.of(new Reservations.Reservation(agent, data.consumeString(300), true, 1, 0, 0));
  }

  private static ObjectNode object(FuzzedDataProvider data, List<String> fields) {
    ObjectNode json = JsonResponses.object();
    while (data.consumeBoolean()) {
      String field = data.pickValue(fields);
      switch (data.consumeInt(0, 4)) {
        case 0 -> json.put(field, data.consumeString(50));
        case 1 -> json.put(field, data.consumeLong());
        case 2 -> json.put(field, data.consumeDouble());
        case 3 -> json.putArray(field).add(data.consumeString(50));
        default -> json.set(field, object(data, OTHER_FIELDS));
      }
    }
    return json;
  }
}
