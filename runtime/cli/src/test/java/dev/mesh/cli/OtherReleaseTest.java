package dev.mesh.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs the operator's commands against a peer that lacks some fields, and has new ones. */
class OtherReleaseTest {
  private static final Map<String, String> ANSWERS =
      Map.of(
          "/v1/health",
          "{'status':'ok','peer':'a','new':1.10}",
          "/v1/peers",
          "[{'id':'a','status':'up','new':1.10}]",
          "/v1/status",
          """
          {'verdict':'healthy','safeToStopOne':true,'shards':[{'peer':'a','new':1.10}],\
          'alerts':[{'type':'new','what':'it rains','remedy':'wait'}]}\
          """,
          "/v1/upgrade",
          "{'level':3,'peers':[{'id':'a'}],'new':1.10}",
          "/v1/consensus",
          """
          [{'group':'x','protocol':'new'},\
          {'group':'ab','name':'books','protocol':'pbft','primary':'a','view':2,'commit':9,\
          'applied':8,'tolerates':1,'members':[{'id':'a'},{'id':'b','voter':true}]}]\
          """,
          "/v1/consensus/evidence",
          "[{'accused':'b','time':'2030-01-01T00:00:00Z','new':1.10}]",
          "/v1/tokens",
          "[{'name':'n','role':'new','new':1.10}]");
  private static final String CHANGE = "{'message':'done','new':1.10}";

  private static HttpServer peer;

  @BeforeAll
  static void start() throws IOException {
    peer = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    peer.createContext(
        "/",
        exchange -> {
          byte[] body = answerTo(exchange.getRequestURI().getPath()).getBytes(UTF_8);
          exchange.sendResponseHeaders(200, body.length);
          exchange.getResponseBody().write(body);
          exchange.close();
        });
    peer.start();
  }

  @AfterAll
  static void stop() {
    peer.stop(0);
  }

  private static String answerTo(String path) {
    return ANSWERS.getOrDefault(path, CHANGE).replace('\'', '"');
  }

  private static String run(String command) {
    StringWriter out = new StringWriter();
    PrintWriter writer = new PrintWriter(out, true);
    String line = command + " --mesh=http://127.0.0.1:" + peer.getAddress().getPort();
    assertEquals(0, Main.execute(writer, writer, line.split(" ")), out::toString);
    return out.toString();
  }

  @ParameterizedTest
  @CsvSource({
    "peers, /v1/peers",
    "upgrade, /v1/upgrade",
    "consensus evidence, /v1/consensus/evidence",
    "token list, /v1/tokens",
    "token revoke n,change",
    "drain a, change",
    "forget a b, change",
    "discard t, change",
    "consensus add 1 a, change",
    "consensus unpin 1, change",
    "consensus leaders, change"
  })
  void printsTheJsonThatThePeerSent(String command, String path) {
    assertEquals(answerTo(path).replaceAll("^\\[|]$", "") + "\n", run(command + " --json"));
  }

  @Test
  void joinsTheAnswersOfAStatusUnchanged() {
    String status = answerTo("/v1/status");
    assertEquals(
        """
        {"status":"ok","peer":"a","new":1.10,"peersUp":1,"peers":1,%s,"upgrade":%s,"groups":%s}
        """
            .formatted(
                status.substring(1, status.length() - 1),
                answerTo("/v1/upgrade"),
                answerTo("/v1/consensus")),
        run("status --json"));
  }

  @Test
  void showsWhatItUnderstandsOfAStatus() {
    assertEquals(
        """
        status  healthy, but the work needs attention
        peer    a
        leader  -
        peers   1 up of 1
        level   3
        builds  not reported (1 peer)
        tasks   not counted: a ledger has not answered

        alerts
          it rains
            -> wait

        safe to stop one more peer: yes

        shards at  ledgers  hash  schedules
        a                0     0          0

        pBFT group  primary  view  commit  applied  tolerates  others
        books       a           2       9        8          1  b silent
        """,
        run("status"));
  }
}
