package dev.mesh.multijvm.proxy;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.sun.net.httpserver.HttpServer;
import dev.mesh.cli.security.KeyFolder;
import dev.mesh.client.Credentials;
import dev.mesh.client.MeshClient;
import dev.mesh.http.body.Json;
import dev.mesh.multijvm.support.Browser;
import dev.mesh.multijvm.support.TestMesh;
import dev.mesh.testkit.PeerProcess;
import dev.mesh.testkit.TestPeer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Uses passes in a browser, at three secure peers behind the nginx of {@code proxies.md}. */
@Tag("lane2")
class PassIT {
  private static final int CHUNKS = 30;

  /** Shows the texts of a stream in one line, and whether the stream was resumed. */
  private static final String FOLLOW =
      """
      const [name, url] = ['%s', '%s'];
      const line = document.body.appendChild(document.createElement('p'));
      line.append(name + ':');
      let connections = 0;
      const events = new EventSource(url);
      events.addEventListener('open', () => connections++);
      events.addEventListener('chunk', (event) => line.append(' ' + JSON.parse(event.data).text));
      events.addEventListener('end', () => {
        events.close();
        line.append(connections > 1 ? ' resumed' : ' unbroken', ', end of ' + name);
      });
      """;

  @TempDir private Path folder;
  private Browser browser;
  private MeshClient backend;
  private String origin;

  @Test
  void aPageFollowsAStreamThroughAKillAndALinkSendsItsSignal() throws Exception {
    KeyFolder authority = new KeyFolder(folder);
    authority.init();
    Path key = authority.issue(KeyFolder.FIRST, List.of(), Duration.ofDays(1));
    Files.copy(key, folder.resolve("proxy.pem"));
    String settings = "mesh { security.keys = \"%s\", replication.groups = 2 }".formatted(key);
    HttpServer shop = startShop();
    try (TestMesh mesh = TestMesh.withSettings("PassIT", folder, 3, settings);
        Proxy proxy = Proxy.forPasses(folder, mesh.peers().stream().map(PassIT::port).toList());
        Browser opened = new Browser()) {
      browser = opened;
      origin = "http://127.0.0.1:" + shop.getAddress().getPort();
      mesh.peers().forEach(PeerProcess::start);
      mesh.peers().forEach(peer -> awaitReady(client(peer, key)));
      backend = client(mesh.peer(1), key);
      post("/v1/tasks", "{'id':'chat','kind':'chat'}");

      followThroughAKill(proxy, mesh.peer(0));
      post("/v1/tasks", "{'id':'refund','kind':'refund'}");
      sendFromThePage(proxy);
      clickOnALink(proxy);
      browser.open(proxy.url() + "/v1/ready");
      browser.awaitText("404 Not Found");
    } finally {
      shop.stop(0);
    }
  }

  /** A new nginx sends its first request to the first peer. */
  private void followThroughAKill(Proxy proxy, PeerProcess first) {
    String claim = "{'worker':'w','task':'chat','wait':'60s','lease':'10m'}";
    long token = post("/v1/work", claim).at("/0/token").asLong();
    String pass = pass("chat", "'origin':'%s'".formatted(origin));
    browser.open(origin);
    browser.run(FOLLOW.formatted("proxy", proxy.url() + pass));
    browser.run(FOLLOW.formatted("direct", url(first) + pass));
    emit(token, 1, 9);
    browser.awaitText("proxy: " + numbers(9), "direct: " + numbers(9));

    emit(token, 10, 10);
    first.kill();
    emit(token, 11, 20);
    browser.awaitText("proxy: " + numbers(20));
    first.start();
    emit(token, 21, CHUNKS);
    post("/v1/tasks/chat/steps", "{'token':%d,'steps':[{'name':'say'}]}".formatted(token));
    post("/v1/tasks/chat/result", "{'token':%d,'result':1}".formatted(token));

    browser.awaitText("end of proxy", "end of direct");
    for (String name : List.of("proxy", "direct")) {
      String line = "%s: %s resumed".formatted(name, numbers(CHUNKS));
      assertTrue(browser.text().contains(line), browser::text);
    }
  }

  /** The type JSON makes the browser send a preflight. */
  private void sendFromThePage(Proxy proxy) {
    browser.run(
        """
        const request = { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: '7' };
        return fetch('%s', request).then((it) => it.text()).then((it) => document.body.append(it));
        """
            .formatted(
                proxy.url() + pass("refund", "'signal':'amount','origin':'%s'".formatted(origin))));
    browser.awaitText("{\"sent\":true}");
  }

  private void clickOnALink(Proxy proxy) throws IOException {
    String label = "Approve the <refund> & close";
    String fields = "'signal':'approval','value':true,'label':'%s','origin':'%s'";
    browser.open(proxy.url() + pass("refund", fields.formatted(label, origin)));
    browser.awaitText(label);
    browser.takeScreenshots("pass-link");
    assertEquals(List.of("signal:amount"), signalsOfTheRefund());

    browser.press(label);
    browser.awaitText("Your answer has been sent");
    assertEquals(List.of("signal:amount", "signal:approval"), signalsOfTheRefund());
  }

  private List<String> signalsOfTheRefund() {
    return backend.get("/v1/tasks/refund/history").get("entries").findValuesAsText("name").stream()
        .filter(it -> it.startsWith("signal:"))
        .toList();
  }

  private void emit(long token, int from, int to) {
    String chunk = "{'token':%d,'steps':[{'name':'note:chunk:%2$d:say','value':'%2$d'}]}";
    IntStream.rangeClosed(from, to)
        .forEach(number -> post("/v1/tasks/chat/steps", chunk.formatted(token, number)));
  }

  private static String numbers(int last) {
    return IntStream.rangeClosed(1, last)
        .mapToObj(String::valueOf)
        .collect(Collectors.joining(" "));
  }

  private String pass(String task, String fields) {
    return post("/v1/tasks/" + task + "/passes", "{" + fields + "}").get("path").asText();
  }

  private JsonNode post(String path, String json) {
    return backend.post(path, Json.readTree(json.replace('\'', '"').getBytes(UTF_8)));
  }

  private static HttpServer startShop() throws IOException {
    HttpServer shop =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    shop.createContext(
        "/",
        exchange -> {
          exchange.getResponseHeaders().add("Content-Type", "text/html");
          exchange.sendResponseHeaders(200, 0);
          exchange.getResponseBody().write("<!doctype html><body>".getBytes(UTF_8));
          exchange.close();
        });
    shop.start();
    return shop;
  }

  private static void awaitReady(MeshClient peer) {
    await()
        .atMost(TestPeer.TIMEOUT)
        .ignoreExceptions()
        .until(() -> peer.get("/v1/health").path("status").asText(), "ok"::equals);
  }

  private static MeshClient client(PeerProcess peer, Path key) {
    return new MeshClient(List.of(URI.create(url(peer))), Credentials.of(key), TestPeer.TIMEOUT);
  }

  private static String url(PeerProcess peer) {
    return "https://127.0.0.1:" + port(peer);
  }

  private static int port(PeerProcess peer) {
    return peer.address().base().getPort();
  }
}
