package dev.mesh.passes;

import static dev.mesh.cli.node.TestNode.assertHas;
import static dev.mesh.cli.node.TestNode.json;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.net.http.HttpRequest.BodyPublisher;
import java.net.http.HttpRequest.BodyPublishers;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Passes for signals, and their links. */
abstract class SignalCases extends PassFixture {
  private static final int MAX_BODY_BYTES = 64 * 1024;

  @Test
  void eachPassSendsOneSignalAndItsAnswerLacksTheTask() {
    String pass = admin.pass(submit("once"), "'signal':'say'");

    assertEquals(json("sent: true"), browser.post(pass, "first").json(200));
    assertEquals(json("sent: true"), browser.post(pass + "?id=other", "first").json(200));
    browser.post(pass, "second");
    browser.post(admin.pass("once", "'signal':'say'"), "third").json(200);
    assertEquals(List.of("first", "third"), signalsOf("once"));
  }

  @Test
  void onlyTheFirstClickOfTwoLinksCounts() {
    String link = "'signal':'approval','signalId':'ada','value':";
    String approve = admin.pass(submit("refund"), link + true);
    String reject = admin.pass("refund", link + false);

    assertHas("<button>Confirm</button>", browser.get(approve, AS_PERSON).text(200));
    assertEquals(200, browser.send("HEAD", approve, BodyPublishers.noBody()).status());
    assertEquals(List.of(), signalsOf("refund"));
    assertHas("has been sent", browser.post(reject, "", AS_PERSON).text(200));
    assertHas("already been answered", browser.post(approve, "", AS_PERSON).text(409));
    assertHas("has been sent", browser.post(reject, "", AS_PERSON).text(200));
    assertEquals(List.of("false"), signalsOf("refund"));
  }

  @Test
  void theLinkPageEscapesItsLabelAndRefusesFrames() {
    String label = "</title><script>a&b %s</script>";
    String pass = admin.pass(submit("label"), "'signal':'s','value':1,'label':'" + label + "'");
    Answer page = browser.get(pass, AS_PERSON);

    assertHas("<button>&lt;/title>&lt;script>a&amp;b %s&lt;/script></button>", page.text(200));
    assertFalse(page.text(200).contains("<script"));
    assertHas("frame-ancestors 'none'", page.header("Content-Security-Policy"));
    assertHas("no longer valid", browser.get(pass + "0", AS_PERSON).text(401));
  }

  @Test
  void theButtonOfALinkWorksWhateverTheOriginOfItsPass() {
    String pass = admin.pass(submit("own"), "'signal':'s','value':1,'origin':'" + SHOP + "'");
    String proxy = "https://mesh.example.org";

    browser.post(pass, "", "Origin", proxy, "Sec-Fetch-Site", "same-site").json(403);
    assertEquals(List.of(), signalsOf("own"));
    browser.post(pass, "", "Origin", proxy, "Sec-Fetch-Site", "same-origin").json(200);
    assertEquals(List.of("1"), signalsOf("own"));
  }

  @Test
  void aCallerThatWaitsGetsTheReplyAndNothingElse() {
    Run run = claim(submit("ask"));
    String pass = admin.pass("ask", "'signal':'ask'");

    assertEquals(json("sent: true"), browser.post(pass + "?wait=1ms", "1").json(202));
    run.store("{'name':'taken:signal:ask'},{'name':'reply:signal:ask','value':'fine'}");
    assertEquals(json("sent: true, reply: fine"), browser.post(pass + "?wait=30s", "1").json(200));
    assertEquals(List.of("1"), signalsOf("ask"));
  }

  @Test
  void aRefusalHasNeitherTheResultNorTheErrorOfTheTask() {
    for (String outcome : List.of("result", "error")) {
      Run run = claim(submit("ended-" + outcome));
      String pass = admin.pass(run.id(), "'signal':'ask'");
      browser.post(pass, "1").json(200);
      run.report("result", "'%s':'private'".formatted(outcome));

      String refusal =
          browser.post(pass + "?wait=30s", "1").text(outcome.equals("error") ? 424 : 409);
      assertFalse(refusal.contains("private"), refusal);
    }
  }

  @Test
  void aReferenceToALargeValueIsNoSignal() {
    String reference =
        admin.post("/v1/tasks/large/values?kind=large", "x".repeat(300_000)).json(200).toString();
    String pass = admin.pass(submit("large"), "'signal':'s'");

    assertEquals(413, browser.post(pass, reference).status());
    assertEquals(413, admin.askForPass("large", "'signal':'s','value':" + reference).status());
    assertEquals(List.of(), signalsOf("large"));
  }

  @Test
  void aBodyHasUpTo64KibWhetherOrNotItIsChunked() {
    submit("bodies");
    for (boolean isChunked : List.of(false, true)) {
      String pass = admin.pass("bodies", "'signal':'s'");
      assertEquals(413, browser.send("POST", pass, body(MAX_BODY_BYTES + 1, isChunked)).status());
      assertEquals(415, browser.post(pass, "x", "Content-Encoding", "gzip").status());
      assertEquals(200, browser.send("POST", pass, body(MAX_BODY_BYTES, isChunked)).status());
    }
    browser.send("POST", admin.pass("bodies", "'signal':'s'"), body(3, true)).json(200);
    assertEquals(400, browser.post(admin.pass("bodies", "'signal':'s','value':1"), "2").status());

    assertEquals(
        List.of(MAX_BODY_BYTES, MAX_BODY_BYTES, 3),
        signalsOf("bodies").stream().map(String::length).toList());
  }

  private static BodyPublisher body(int bytes, boolean isChunked) {
    BodyPublisher whole = BodyPublishers.ofString("x".repeat(bytes));
    return isChunked ? BodyPublishers.fromPublisher(whole) : whole;
  }

  @Test
  void theFieldsOfAPassAreChecked() {
    submit("fields");
    String value = "'signal':'s','value':'%s'";
    String label = "'signal':'s','value':1,'label':'%s'";
    admin.pass("fields", value.formatted("x".repeat(4096)));
    admin.pass("fields", label.formatted("x".repeat(200)));

    assertEquals(413, admin.askForPass("fields", value.formatted("x".repeat(4097))).status());
    assertEquals(404, admin.askForPass("absent", "").status());
    for (String fields :
        List.of(
            label.formatted("x".repeat(201)),
            label.formatted(" "),
            "'signal':'s','label':'a'",
            "'signal':'a b'",
            "'signal':'s','signalId':''",
            "'signalId':'a'",
            "'value':1",
            "'origin':'*'",
            "'origin':'" + SHOP + "/'",
            "'ttl':'999ms'",
            "'ttl':'721h'",
            "'orgin':'" + SHOP + "'")) {
      assertEquals(400, admin.askForPass("fields", fields).status(), fields);
    }
  }
}
