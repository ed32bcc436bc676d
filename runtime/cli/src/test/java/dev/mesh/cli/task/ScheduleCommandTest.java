package dev.mesh.cli.task;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.sun.net.httpserver.HttpServer;
import dev.mesh.cli.Main;
import dev.mesh.cli.client.Console;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ScheduleCommandTest {
  private final StringWriter errors = new StringWriter();

  @Test
  void sendsTheFolderOfTheCommand() throws IOException {
    String here = Path.of("").toAbsolutePath().toString();
    assertEquals(here, addedPayload("--", "./backup.sh").path("cwd").asText());
    assertEquals("/srv", addedPayload("--workdir", "/srv", "--", "ls").path("cwd").asText());
  }

  @Test
  void warnsThatACommandGetsNoPayload() throws IOException {
    assertEquals("ls", addedPayload("--payload", "x", "--", "ls").at("/command/0").asText());
    assertEquals(
        "mesh: a command gets no --payload; pass it as an argument instead",
        errors.toString().strip());
  }

  /** Adds a schedule at a server that answers with the request's body. */
  private JsonNode addedPayload(String... arguments) throws IOException {
    HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/v1/schedules",
        exchange -> {
          ObjectNode request =
              Console.MAPPER.readValue(exchange.getRequestBody(), ObjectNode.class);
          byte[] body =
              Console.MAPPER.writeValueAsBytes(request.put("next", "2030-01-01T00:00:00Z"));
          exchange.sendResponseHeaders(200, body.length);
          exchange.getResponseBody().write(body);
          exchange.close();
        });
    server.start();
    try {
      String url = "http://127.0.0.1:" + server.getAddress().getPort();
      List<String> all =
          new ArrayList<>(List.of("schedule", "add", "@daily", "--json", "--mesh", url));
      all.addAll(List.of(arguments));
      StringWriter text = new StringWriter();
      PrintWriter out = new PrintWriter(text, true);
      PrintWriter err = new PrintWriter(errors, true);
      assertEquals(0, Main.execute(out, err, all.toArray(String[]::new)), errors::toString);
      return Console.MAPPER.readTree(text.toString()).path("task").path("payload");
    } finally {
      server.stop(0);
    }
  }
}
