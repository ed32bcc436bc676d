package dev.mesh.http.json;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.decision.Proposal;
import dev.mesh.decision.Protocol;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.Json;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.protocols.decision.Decision;
import dev.mesh.protocols.decision.Motion;
import dev.mesh.wire.JsonFields;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Stream;

/** Reads proposals and writes decisions as JSON. */
public final class DecisionJson {
  private static final Set<String> PROPOSAL_FIELDS =
      Set.of("id", "type", "body", "voters", "threshold", "deadline", "protocol");
  private static final String GOSSIP_NOTE =
      "this peer's own count; another peer finds the same outcome only if all votes reach it in time";

  private DecisionJson() {}

  public static Proposal parse(JsonNode json, Instant now) {
    Json.refuseUnknownFields("a proposal", json, PROPOSAL_FIELDS);
    if (json.path("voters").isArray() && json.path("voters").isEmpty()) {
      throw Problem.invalid("'voters' is empty; name some, or leave the field out for all peers");
    }
    return new Proposal(
        JsonFields.text(json, "id"),
        JsonFields.text(json, "type"),
        JsonFields.bytes(json, "body")
            .orElseThrow(() -> Problem.missing("body", "\"deploy version 2\""))
            .asUtf8(),
        json.path("voters").asText().equals("all") ? List.of() : JsonFields.texts(json, "voters"),
        JsonFields.decimal(json, "threshold").orElse(Proposal.DEFAULT_THRESHOLD),
        JsonFields.time(json, "deadline", now),
        protocol(JsonFields.text(json, "protocol").orElse("raft")));
  }

  private static Protocol protocol(String name) {
    return Stream.of(Protocol.values())
        .filter(protocol -> protocol.text().equals(name))
        .findFirst()
        .orElseThrow(
            () ->
                Problem.invalid(
                    "the protocol '%s' is not supported; use raft, pbft or gossip"
                        .formatted(name)));
  }

  public static ObjectNode write(Decision decision) {
    Motion motion = decision.motion();
    Protocol protocol = Protocol.of(motion.id());
    ObjectNode json =
        JsonResponses.object()
            .put("id", motion.id())
            .put("status", decision.status().name().toLowerCase(Locale.ROOT));
    motion.type().ifPresent(type -> json.put("type", type));
    json.put("body", motion.body())
        .put("protocol", protocol.text())
        .put("threshold", motion.threshold());
    motion.voters().forEach(json.putArray("voters")::add);
    decision.votes().forEach(json.putObject("votes")::put);
    json.put("proposed", time(motion.proposedAtMillis()))
        .put("deadline", time(motion.deadlineMillis()));
    if (!decision.isOpen()) {
      json.put("decided", time(decision.decidedAtMillis()));
    }
    decision.delivery().ifPresent(note -> json.put("delivery", note));
    return protocol == Protocol.GOSSIP ? json.put("note", GOSSIP_NOTE) : json;
  }

  private static String time(long millis) {
    return Instant.ofEpochMilli(millis).toString();
  }
}
