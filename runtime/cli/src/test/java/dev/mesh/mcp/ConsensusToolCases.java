package dev.mesh.mcp;

import static dev.mesh.cli.node.TestNode.assertHas;
import static dev.mesh.cli.node.TestNode.json;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/**
 * The tools for votes, and the assignments that a vote approves. {@link McpTest} runs these tests.
 */
abstract class ConsensusToolCases extends McpFixture {
  @Test
  void aProposalNeedsTheVoteOfEachAgent() {
    join(ann, bob);
    JsonNode proposed =
        ann.call("daa_consensus", "agents: all, proposal: {deploy: 2}, vote: approve");
    assertEquals("open", proposed.path("status").asText());

    assertEquals(
        "rejected",
        bob.call(
                "daa_consensus",
                "agents: current, vote: reject, proposal_id: " + proposed.path("proposal_id"))
            .path("status")
            .asText());
  }

  @Test
  void anAgentVotesOnlyUnderItsOwnName() {
    ann.call(
        "daa_consensus", "agents: [ann, bob, eve], proposal: p, proposal_id: own, threshold: 1");
    String vote = "proposal_id: own, vote: approve, agents: ";

    assertHas("cannot act as 'bob'", ann.refusal("daa_consensus", vote + "bob"));
    assertHas("cannot act as 'bob', 'eve'", ann.refusal("daa_consensus", vote + "[bob, eve]"));
    assertEquals(json("ann: true"), ann.call("daa_consensus", vote + "[ann, bob]").path("votes"));
    TestAgent nameless = new TestAgent(client, "");
    assertEquals(
        json("ann: true, eve: true"), nameless.call("daa_consensus", vote + "eve").path("votes"));
  }

  @Test
  void aVoterSeesAProposalUntilItHasVoted() {
    TestAgent voter = agent("voter");
    CompletableFuture<JsonNode> waiting =
        CompletableFuture.supplyAsync(() -> voter.call("pending_votes", "wait: 45"));
    ann.call("daa_consensus", "agents: [ann], proposal: for others");
    ann.call("daa_consensus", "agents: [ann, voter], proposal: p, proposal_id: asked");
    assertEquals(List.of("asked"), waiting.join().findValuesAsText("proposal_id"));

    voter.call("daa_consensus", "proposal_id: asked, vote: approve");
    assertEquals(json("proposals: [], more: false"), voter.call("pending_votes", ""));
  }

  /** Approves an assignment whose JSON is in a string, and returns what the mesh has done. */
  private String assign(String task, String worker) {
    ObjectNode body =
        json("reason: knows it").put("task_assignment", task).put("assigned_to", worker);
    JsonNode id =
        ann.result(
                "daa_consensus",
                json("agents: current, vote: approve").put("proposal", body.toString()))
            .at("/structuredContent/proposal_id");
    return await()
        .until(
            () -> ann.call("daa_consensus", "proposal_id: " + id).path("delivery"),
            JsonNode::isTextual)
        .asText();
  }

  @Test
  void anApprovedAssignmentAwardsTheTaskToTheAgent() {
    join(bob);
    ann.call("task_submit", "id: login, kind: code");
    assertHas("awarded to the agent bob", assign("login", "bob"));

    assertHas("'bob' has the task", ann.call("task_claim", "id: login"));
    JsonNode task = bob.call("task_claim", "kinds: [code]").path("task");
    assertEquals("login", task.path("id").asText());
    assertFalse(bob.call("task_claim", "kinds: [code]").path("claimed").asBoolean());
    bob.call("task_complete", "id: login, result: done, token: " + task.path("token"));
  }

  @Test
  void anAssignmentSaysWhyItHadNoEffect() {
    join(bob);
    ann.call("task_submit", "id: later, kind: echo, notBefore: 1h");

    assertHas("is not ready: it starts at", assign("later", "bob"));
    assertHas("nor an agent with a lease", assign("later", "nobody"));
    assertHas("missing", assign("missing", "bob"));
    assertFalse(bob.call("task_claim", "kinds: [unused]").path("claimed").asBoolean());
  }

  @Test
  void anAssignmentMayNameAPeer() {
    ann.call("task_submit", "id: early, kind: echo, notBefore: 1h");

    await() // another test may just have drained the peer
        .untilAsserted(() ->
            assertHas(
                "awarded to " + node.mesh().self(), assign("early", node.mesh().self().name())));
  }
}
