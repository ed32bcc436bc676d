package dev.mesh.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.events.PeerMode;
import java.net.http.HttpResponse;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ConsensusRoutesTest extends RouteTest {
  @Test
  void listsGroupsWithWhatIsKnownAboutThem() throws Exception {
    HttpResponse<String> response = get("/v1/consensus");
    assertEquals(200, response.statusCode());
    JsonNode group = json(response).path(0);
    assertEquals("3", group.path("group").textValue());
    assertEquals("raft", group.path("protocol").asText());
    assertEquals("a", group.path("leader").asText());
    assertEquals(12, group.path("commit").asLong());
    JsonNode silent = group.path("members").path(1);
    assertEquals("follower", silent.path("role").asText());
    assertFalse(silent.path("reachable").asBoolean());
    assertEquals(7, silent.path("match").asLong());
    assertTrue(silent.path("applied").isMissingNode());
    JsonNode withoutLeader = json(response).path(1);
    assertEquals("words", withoutLeader.path("name").asText());
    assertTrue(withoutLeader.path("leader").isMissingNode());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "members  | {\"add\":\"d\"}                  | voter",
        "members  | {\"remove\":\"c\"}               | removed",
        "transfer | {\"to\":\"b\"}                   | leader",
      })
  void reportsTheOutcomeOfAChange(String change, String body, String outcome) throws Exception {
    HttpResponse<String> response = send("POST", "/v1/consensus/words/" + change, body);
    assertEquals(200, response.statusCode(), response.body());
    assertEquals("words", json(response).path("group").asText());
    assertEquals(outcome, json(response).path("outcome").asText());
    assertTrue(json(response).path("message").asText().contains(outcome));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "members  | {}                               | 400",
        "members  | {\"add\":\"a\",\"remove\":\"b\"} | 400",
        "members  | {\"add\":7}                      | 400",
        "members  | [                                | 400",
        "transfer | {\"add\":\"a\"}                  | 400",
        "members  | {\"remove\":\"z\"}               | 409",
        "pin      | {}                               | 404",
      })
  void refusesInvalidChanges(String change, String body, int status) throws Exception {
    HttpResponse<String> response = send("POST", "/v1/consensus/3/" + change, body);
    assertEquals(status, response.statusCode(), response.body());
    assertTrue(json(response).has("message"), response.body());
  }

  @Test
  void refusesAnUnknownField() throws Exception {
    HttpResponse<String> response =
        send("POST", "/v1/consensus/words/members", "{\"add\":\"d\",\"voter\":false}");
    assertEquals(400, response.statusCode());
    assertTrue(response.body().contains("no field 'voter'"), response.body());
  }

  @Test
  void asksClientsToRetryWhileThePeerStarts() throws Exception {
    peer.become(PeerMode.STARTING);
    assertEquals(503, get("/v1/consensus").statusCode());
    assertEquals(503, send("POST", "/v1/consensus/3/transfer", "{\"to\":\"a\"}").statusCode());
  }
}
