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

class PeerRoutesTest extends RouteTest {
  @Test
  void listsPeersWithWhatIsKnownAboutThem() throws Exception {
    JsonNode peers = json(get("/v1/peers"));
    assertEquals(2, peers.size());
    assertEquals("127.0.0.1:7600", peers.get(0).path("address").asText());
    assertEquals(0.5, peers.get(0).path("load").path("cpu").asDouble());
    assertEquals("reported by fake", peers.get(1).path("why").asText());
    assertFalse(peers.get(0).has("why"));
    assertEquals(2.0, peers.get(0).path("latencyMs").asDouble());
    assertFalse(peers.get(0).has("reputation"), "unknown values are absent");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "POST   | leave | ''             | leaving",
        "POST   | drain | ''             | draining",
        "POST   | drain | {}             | draining",
        "POST   | drain | {\"undo\":true}  | active",
        "DELETE | drain | ''             | active",
      })
  void changesThePeersState(String method, String change, String body, String state)
      throws Exception {
    HttpResponse<String> response = send(method, "/v1/peers/b/" + change, body);
    assertEquals(200, response.statusCode(), response.body());
    assertEquals("b", json(response).path("peer").asText());
    assertEquals(state, json(response).path("state").asText());
    assertTrue(json(response).path("message").asText().contains(state));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "b/drain    | {\"undo\":7}  | 400",
        "b/drain    | {\"on\":true} | 400",
        "last/leave | ''          | 409",
        "b/pause    | ''          | 404",
        "a/forget   | ''          | 409",
      })
  void refusesInvalidChanges(String path, String body, int status) throws Exception {
    HttpResponse<String> response = send("POST", "/v1/peers/" + path, body);
    assertEquals(status, response.statusCode(), response.body());
    assertTrue(json(response).has("message"), response.body());
  }

  @Test
  void forgetsSeveralPeersTogether() throws Exception {
    HttpResponse<String> response = send("POST", "/v1/peers/b,c/forget", "");
    assertEquals(200, response.statusCode(), response.body());
    assertEquals(
        "{\"incomplete\":[\"3\"],\"empty\":[\"4\"],\"message\":\"continues without [b, c]\"}",
        response.body());
  }

  @Test
  void asksClientsToRetryWhileThePeerStarts() throws Exception {
    peer.become(PeerMode.STARTING);
    assertEquals(503, send("POST", "/v1/peers/b/leave", "").statusCode());
  }
}
