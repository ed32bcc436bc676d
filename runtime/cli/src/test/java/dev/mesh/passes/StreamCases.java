package dev.mesh.passes;

import static dev.mesh.cli.node.TestNode.assertHas;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.mesh.events.PeerMode;
import dev.mesh.http.FakePeer;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Passes for streams, and the rules for origins. */
abstract class StreamCases extends PassFixture {
  private static final String CORS = "Access-Control-Allow-Origin";

  @Test
  void aPassGivesTheEventsOfTheStreamsOwnRouteAndResumesThem() {
    Run run = claim(submit("chat"));
    String pass = admin.post("/v1/tasks/chat/passes", "").json(201).get("path").asText();
    run.emit(1, "one");
    run.emit(2, "two");
    run.store("{'name':'say'}");
    run.report("result", "'result':'private'");

    String events = browser.get(pass + "?utm_source=mail").text(200);
    assertEquals(admin.get("/v1/tasks/chat/stream").text(200), events);
    assertHas("event: end", events);
    assertFalse(events.contains("private"), events);
    assertEquals(
        events.substring(events.indexOf("event: chunk\nid: 2")),
        browser.get(pass, "Last-Event-ID", "1").text(200));
    assertEquals(
        List.of("two"), browser.get(pass + "?after=1&wait=1s").json(200).findValuesAsText("text"));
  }

  @Test
  void anEventSourceGets204OnlyAfterItHasSeenTheEnd() {
    Run run = claim(submit("over"));
    String pass = admin.pass("over", "");
    run.emit(1, "one");
    run.store("{'name':'say'}");
    run.report("result", "'result':1");

    String type = "text/event-stream";
    assertHas(
        "event: end\nid: 01\n", browser.get(pass, "Accept", type, "Last-Event-ID", "1").text(200));
    Answer over = browser.get(pass, "Accept", type, "Last-Event-ID", "01");
    assertEquals(204, over.status());
    assertEquals("*", over.header(CORS));
    assertHas("event: end\nid: 1\n", browser.get(pass, "Last-Event-ID", "1").text(200));
  }

  @Test
  void aPeerThatIsNotReadyLetsAnEventSourceComeBack() throws Exception {
    try (FakePeer starting = FakePeer.start()) {
      starting.become(PeerMode.STARTING);
      HttpRequest.Builder request =
          HttpRequest.newBuilder(URI.create(starting.url() + "/v1/passes/a"));
      Answer plain = new Answer(browser.http().send(request.build(), BodyHandlers.ofString()));
      request.header("Accept", "text/event-stream");
      Answer events = new Answer(browser.http().send(request.build(), BodyHandlers.ofString()));

      assertEquals(503, plain.status());
      assertEquals("Retry-After", plain.header("Access-Control-Expose-Headers"));
      assertEquals("retry: 1000\n\n", events.text(200));
      assertEquals("*", events.header(CORS));
    }
  }

  @Test
  void aPassIsNeitherATokenNorStored() {
    String pass = admin.pass(submit("secret"), "");
    String secret = pass.substring("/v1/passes/".length());

    for (String token : List.of(secret, "mesh_" + secret, pass)) {
      assertEquals(401, browser.withToken(token).get("/v1/tasks/secret/stream").status());
    }
    assertEquals(401, browser.get(pass + "/../../tasks/secret").status());
    assertEquals(401, browser.askForPass("secret", "").status());
    assertFalse(admin.get("/v1/memory/mesh.passes?limit=1000").text(200).contains(secret));
    assertEquals(403, newToken("curious", "'role':'work'").get("/v1/memory/mesh.passes").status());
  }

  @Test
  void anOriginBindsOnlyBrowsers() {
    String pass =
        admin.pass(submit("bound"), "'origin':'https://Shop.example.org:443'") + "?wait=0s";

    assertEquals(200, browser.get(pass, "Origin", SHOP).status());
    assertEquals(200, browser.get(pass).status());
    for (String other :
        List.of("null", "http://shop.example.org", SHOP + ":8443", SHOP + ".test")) {
      assertEquals(403, browser.get(pass, "Origin", other).status(), other);
    }
  }

  @Test
  void pagesOfAnyOriginCanReadTheAnswersAndTheErrorsOfPasses() {
    String stream = admin.pass(submit("shared"), "'origin':'%s'".formatted(SHOP));
    String signal = admin.pass("shared", "'signal':'go'");
    List<Answer> answers =
        List.of(
            browser.get(stream + "?wait=0s", "Origin", SHOP),
            browser.post(signal, "1", "Origin", SHOP),
            browser.get(stream + "?after=x", "Origin", SHOP),
            browser.get("/v1/passes/wrong", "Origin", SHOP),
            browser.get(stream, "Origin", "https://other.example.org"),
            browser.post(signal, "x".repeat(70_000), "Origin", SHOP));

    assertEquals(
        List.of(200, 200, 400, 401, 403, 413), answers.stream().map(Answer::status).toList());
    for (Answer answer : answers) {
      assertEquals("*", answer.header(CORS), answer::toString);
      assertEquals("", answer.header("Access-Control-Allow-Credentials"));
      assertEquals("no-store", answer.header("Cache-Control"));
    }
  }

  @Test
  void aPreflightAllowsJsonAndSendsNothing() {
    Answer answer = preflight(admin.pass(submit("flight"), "'signal':'go','value':1"));

    assertEquals(200, answer.status());
    assertEquals("*", answer.header(CORS));
    assertEquals("GET, POST", answer.header("Access-Control-Allow-Methods"));
    assertEquals("*, Authorization", answer.header("Access-Control-Allow-Headers"));
    assertEquals(List.of(), signalsOf("flight"));
  }

  @Test
  void noOtherRouteIsOpenToOtherOrigins() {
    String task = "/v1/tasks/" + submit("closed");
    for (String path : List.of(task, task + "/stream", task + "/passes", "/v1/passes", "/mcp")) {
      for (Answer answer :
          List.of(
              preflight(path),
              admin.get(path, "Origin", SHOP),
              admin.post(path, "{}", "Origin", SHOP))) {
        assertEquals(403, answer.status(), path);
        assertEquals("", answer.header(CORS), path);
      }
    }
    for (String path : List.of("/", "/v1/ready", "/v1/openapi.json")) {
      assertEquals("", browser.get(path, "Origin", SHOP).header(CORS), path);
    }
  }

  private static Answer preflight(String path) {
    return browser.send(
        "OPTIONS",
        path,
        BodyPublishers.noBody(),
        "Origin",
        SHOP,
        "Access-Control-Request-Method",
        "POST");
  }
}
