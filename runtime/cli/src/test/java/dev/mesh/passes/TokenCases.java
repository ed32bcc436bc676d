package dev.mesh.passes;

import static dev.mesh.testing.Patience.scaledSeconds;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.client.Credentials;
import java.util.Iterator;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The life of the tokens that make passes: expiry, rotation, and a name's next holder. */
abstract class TokenCases extends PassFixture {
  private static Caller rotate(String arguments) {
    String keys = "--keys=" + folder.resolve("peer.pem");
    return browser.withToken(peer.run(0, "token rotate " + arguments, keys).strip());
  }

  private static void awaitRefusal(Caller caller, String path) {
    await().atMost(scaledSeconds(30)).until(() -> caller.get(path, AS_PAGES).status() == 401);
  }

  @Test
  void aRotationKeepsTheScopeAndThePasses() {
    Caller first = newToken("turning", "'team':'turn'");
    String pass = first.pass(submit("turn.a"), "");
    Caller second = rotate("turning");
    assertEquals(second.get("/v1/caller").json(200), first.get("/v1/caller").json(200));
    assertTrue(second.token().orElseThrow().startsWith("mesh_turn_"));

    Caller third = rotate("turning --overlap 0s");
    awaitRefusal(first, "/v1/caller");
    awaitRefusal(second, "/v1/caller");
    browser.get(pass, AS_PAGES).json(200);

    Caller fourth = rotate("turning");
    admin.delete("/v1/tokens/turning").json(200);
    awaitRefusal(third, "/v1/caller");
    awaitRefusal(fourth, "/v1/caller");
    awaitRefusal(browser, pass);
    assertFalse(admin.get("/v1/tokens").text(200).contains("turning"));
    admin.post("/v1/tokens/turning/rotate", "").json(404);
  }

  @Test
  void anExpiryEndsRequestsStreamsAndPasses() {
    Caller token = newToken("brief", "'ttl':'1h'");
    String pass = token.pass(submit("brief"), "");
    Iterator<String> stream = token.follow("/v1/tasks/brief/stream");
    Caller last = rotate("brief --ttl 1s");

    awaitRefusal(last, "/v1/caller");
    assertTrue(last.get("/v1/caller").text(401).contains("'brief' expired at"));
    ValidityCases.readUntil("\"error\":\"unauthorized\"", stream);
    browser.get(pass, AS_PAGES).json(401);
    rotate("brief --ttl 1h").get("/v1/caller").json(200);
    browser.get(pass, AS_PAGES).json(401);
    awaitRefusal(newToken("briefer", "'ttl':'1s'"), "/v1/caller");
  }

  @Test
  void aSecretMayHaveALineEnd() {
    String secret = newToken("filed", "'role':'read'").token().orElseThrow();
    Credentials read = Credentials.of(folder.resolve("ca.pem")).withToken(secret + "\r\n");

    assertEquals("filed", peer.client(read).get("/v1/caller").path("name").asText());
  }

  @Test
  void aNameTakesNoVotesToAnotherTeam() {
    newToken("billing-app", "'team':'billing'");
    newToken("ada", "'role':'work'");
    String ofBilling = askAda("billing.refund");
    String ofNoTeam = askAda("v1.refund");

    assertEquals(List.of(ofNoTeam), votesOf(moveAda("shop")));
    assertEquals(List.of(ofNoTeam), votesOf(moveAda("shop")));
    assertEquals(List.of(ofBilling), votesOf(moveAda("billing")));
    moveAda("shop");
    Caller moved = rotate("ada");
    assertEquals(List.of(), votesOf(moved));
    moved.post("/v1/decisions/" + ofBilling + "/votes", "{'approve':true}").json(403);
    moved.post("/v1/decisions/" + askAda("billing.later") + "/votes", "{'approve':true}").json(200);
  }

  private static Caller moveAda(String team) {
    admin.delete("/v1/tokens/ada").json(200);
    return newToken("ada", "'team':'%s'".formatted(team));
  }

  private static List<String> votesOf(Caller caller) {
    return caller
        .get("/v1/decisions")
        .json(200)
        .valueStream()
        .map(it -> it.get("id").asText())
        .toList();
  }

  private static String askAda(String task) {
    claim(submit(task))
        .store(
            """
            {'name':'child:v','check':'v','task':{'kind':'mesh.vote',
             'payload':{'question':'q','voters':['ada'],'needed':1,'withinMillis':3600000}}}\
            """);
    return await()
        .atMost(scaledSeconds(30))
        .until(
            () -> admin.get("/v1/tasks/" + task + ":v").json(200).at("/state/decision"),
            JsonNode::isTextual)
        .asText();
  }
}
