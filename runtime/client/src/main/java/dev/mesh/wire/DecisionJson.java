package dev.mesh.wire;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.decision.Decision.Status;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The requests and answers of the routes for decisions. */
public final class DecisionJson {
  private DecisionJson() {}

  /**
   * Puts a question to the vote. The peer has defaults for all but the body.
   *
   * @param deadline a time, or a duration from now
   */
  public record Proposal(
      Optional<String> id,
      Optional<String> type,
      @Wire.Note @Wire.Required("\"deploy version 2\"") Bytes body,
      @Wire.Sparse List<String> voters,
      Optional<Double> threshold,
      Optional<String> deadline,
      Optional<String> protocol) {}

  /** A vote. Without a voter, the caller's token or else the peer votes. */
  public record Vote(Optional<String> voter, @Wire.Required("true") boolean approve) {}

  /** A decision with its votes. */
  public record Decision(
      String id,
      Status status,
      Optional<String> type,
      String body,
      String protocol,
      double threshold,
      List<String> voters,
      Map<String, Boolean> votes,
      Instant proposed,
      Instant deadline,
      Optional<Instant> decided,
      Optional<String> delivery,
      Optional<String> task,
      Optional<String> note) {}
}
