package dev.mesh.client;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.wire.DecisionJson;
import dev.mesh.wire.DecisionJson.Decision;
import dev.mesh.wire.Refusal;
import dev.mesh.wire.Wire;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.apiguardian.api.API;

/** The decisions of a mesh. Calls block, and fail with {@link ClientException}. Thread-safe. */
@API(status = API.Status.INTERNAL)
public record RemoteDecisions(MeshClient client) {
  private static final String PATH = "/v1/decisions";

  /** Proposes a decision. The proposal is not sent again if its outcome is unknown. */
  public Reply<Decision> propose(DecisionJson.Proposal proposal) {
    return read(client.postOnce(PATH, Wire.write(proposal)));
  }

  /** Casts a vote; without a voter, in the name of the token, or else of the answering peer. */
  public Reply<Decision> vote(String id, Optional<String> voter, boolean approves) {
    // Always name the voter, so that a vote retried at another peer is counted only once.
    String name =
        voter.or(this::nameOfToken).orElseGet(() -> client.get("/v1/health").path("peer").asText());
    return read(
        client.post(
            path(id) + "/votes", Wire.write(new DecisionJson.Vote(Optional.of(name), approves))));
  }

  private Optional<String> nameOfToken() {
    try {
      return Optional.ofNullable(client.get("/v1/caller").path("name").textValue());
    } catch (ClientException e) {
      if (!e.isAbout(Refusal.ROUTE)) {
        throw e;
      }
      return Optional.empty(); // a peer of 0.4 does not tell
    }
  }

  /**
   * Returns a decision once it is no longer open, or after the wait. A peer may shorten the wait.
   */
  public Reply<Decision> await(String id, Duration wait) {
    return read(client.get(path(id) + "?wait=" + wait, wait));
  }

  /** Returns all decisions, or the open ones that wait for a voter. */
  public List<Reply<Decision>> list(Optional<String> voter) {
    String query = voter.map(it -> "?voter=" + Urls.encode(it)).orElse("");
    return Reply.each(client.get(PATH + query), Decision.class);
  }

  private static Reply<Decision> read(JsonNode json) {
    return Reply.of(json, Decision.class);
  }

  private static String path(String id) {
    return PATH + "/" + Urls.encode(id);
  }
}
