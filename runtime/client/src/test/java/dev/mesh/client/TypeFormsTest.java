package dev.mesh.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import com.sun.net.httpserver.HttpServer;
import dev.mesh.protocols.Bytes;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

class TypeFormsTest {
  private static final String STORED = "7\t\r\t \t\r \r \r  \t \t ";
  private static final String SPLIT = "{\"result\":\"7\",\"resultTypes\":\"ts0D\"}";

  @Test
  void sendsFieldsOnlyAfterTheMeshHasOfferedThemAndNeverInAUsersJson() throws IOException {
    List<String> sent = new CopyOnWriteArrayList<>();
    HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          sent.add(new String(exchange.getRequestBody().readAllBytes(), UTF_8));
          if (sent.size() > 1) {
            exchange.getResponseHeaders().add("Mesh-Types", "fields");
          }
          exchange.sendResponseHeaders(200, SPLIT.length());
          exchange.getResponseBody().write(SPLIT.getBytes(UTF_8));
          exchange.close();
        });
    server.start();
    try {
      URI peer = URI.create("http://127.0.0.1:" + server.getAddress().getPort());
      MeshClient client =
          new MeshClient(
              List.of(peer), new Credentials(Optional.empty(), Optional.empty()), Duration.ZERO);
      JsonNode report = MeshClient.MAPPER.createObjectNode().put("result", STORED);
      for (String route : List.of("result", "result", "result", "signals/result")) {
        assertEquals(report, client.post("/v1/tasks/t/" + route, report));
      }
      client.post("/v1/tasks/t/signals/go", Bytes.utf8(STORED), Duration.ZERO);
      client.post("/v1/tasks/t/values", Bytes.utf8(STORED), Duration.ZERO);
      String old = report.toString();
      String signal = "{\"valueBase64\":\"Nw==\",\"valueTypes\":\"ts0D\"}";
      assertEquals(List.of(old, old, SPLIT, old, signal, STORED), sent);
    } finally {
      server.stop(0);
    }
  }
}
