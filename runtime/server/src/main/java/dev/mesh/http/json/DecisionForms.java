package dev.mesh.http.json;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.decision.Proposal;
import dev.mesh.decision.Protocol;
import dev.mesh.decision.service.Delivery;
import dev.mesh.http.api.Problem;
import dev.mesh.protocols.decision.ByzantineDecisionTable;
import dev.mesh.protocols.decision.Decision;
import dev.mesh.protocols.decision.Motion;
import dev.mesh.wire.DecisionJson;
import dev.mesh.wire.JsonFields;
import dev.mesh.wire.Wire;
import java.time.Instant;
import java.util.Optional;
import java.util.stream.Stream;

/** Converts between a peer's proposals and decisions, and the records of the routes. */
public final class DecisionForms {
  private static final String GOSSIP_NOTE =
      "this peer's own count; another peer finds the same outcome only if all votes reach it in time";

  private DecisionForms() {}

  public static Proposal parse(JsonNode json, Instant now) {
    if (json.path("voters").isArray() && json.path("voters").isEmpty()) {
      throw Problem.invalid("'voters' is empty; name some, or leave the field out for all peers");
    }
    if (json.path("voters").asText().equals("all")) {
      return parse(json.<ObjectNode>deepCopy().without("voters"), now);
    }
    DecisionJson.Proposal asked = Wire.parse("a proposal", json, DecisionJson.Proposal.class);
    return new Proposal(
        asked.id(),
        asked.type(),
        asked.body().asUtf8(),
        asked.voters(),
        asked.threshold().orElse(Proposal.DEFAULT_THRESHOLD),
        JsonFields.time(json, "deadline", now),
        asked.protocol().map(DecisionForms::protocol).orElse(Protocol.RAFT));
  }

  private static Protocol protocol(String name) {
    return Stream.of(Protocol.values())
        .filter(protocol -> protocol.text().equals(name))
        .findFirst()
        .orElseThrow(() ->
            Problem.invalid(
                "the protocol '%s' is not supported; use raft, pbft or gossip".formatted(name)));
  }

  public static ObjectNode write(Decision decision) {
    Motion motion = decision.motion();
    Protocol protocol = Protocol.of(motion.id());
    return Wire.write(
        new DecisionJson.Decision(
            motion.id(),
            decision.status(),
            motion.type(),
            motion.body(),
            protocol.text(),
            motion.threshold(),
            motion.voters(),
            decision.votes(),
            Instant.ofEpochMilli(motion.proposedAtMillis()),
            Instant.ofEpochMilli(motion.deadlineMillis()),
            decision.isOpen()
                ? Optional.empty()
                : Optional.of(Instant.ofEpochMilli(decision.decidedAtMillis())),
            decision.delivery(),
            Delivery.taskOf(decision),
            noteOn(decision, protocol)));
  }

  private static Optional<String> noteOn(Decision decision, Protocol protocol) {
    if (decision.wasEndedByReplicaChange()) {
      return Optional.of(ByzantineDecisionTable.ENDED_BY_CHANGE);
    }
    return protocol == Protocol.GOSSIP ? Optional.of(GOSSIP_NOTE) : Optional.empty();
  }
}
