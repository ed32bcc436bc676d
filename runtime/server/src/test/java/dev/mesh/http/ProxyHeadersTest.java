package dev.mesh.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.http.RawClient.Answer;
import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The headers and forms of requests that proxies and caches depend on. */
class ProxyHeadersTest extends RouteTest {
  private static final String KEY = "/v1/memory/ns/k";
  private static final String LINE = "{\"kind\":\"echo\"}\n";
  private static final String NDJSON = "Content-Type: application/x-ndjson";

  /** Sends a request with headers that have semicolons between them. */
  private Answer ask(String line, String headers, String body) throws IOException {
    try (RawClient client = new RawClient(peer.port())) {
      String all =
          "Content-Type: application/json;Content-Length: %d;%s".formatted(body.length(), headers);
      return client.head(line, all.split(" *; *", 0)).write(body).read();
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          PUT /v1/memory/ns/k | Content-Encoding: GZIP | 415
          PUT /v1/memory/ns/k | Content-Encoding: identity, br | 415
          PUT /v1/memory/ns/k | Content-Range: bytes 5-6/7 | 400
          POST /v1/tasks/t/signals/go | Content-Encoding: gzip | 415
          POST /v1/memory/ns | If-Match: "9" | 400
          POST /v1/memory/ns | If-None-Match: * | 400
          PUT /v1/schedules/s | If-None-Match: * | 400
          DELETE /v1/tasks/t | If-Match: "9" | 400
          """)
  void refusesAHeaderThatItCannotHeed(String line, String header, int status) throws Exception {
    ask("PUT " + KEY, "", "old");
    Answer answer = ask(line, header, "{}");
    assertEquals(status, answer.status());
    assertTrue(answer.body().contains(header.split(":", 2)[0]), answer.body());
    assertEquals("old", get(KEY).body());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          PUT /v1/memory/ns/k | Content-Encoding: utf-8
          PUT /v1/memory/ns/k | Content-Range: bytes 0-1/2
          PUT /v1/memory/ns/k | If-Match: W/"1"
          DELETE /v1/memory/ns/k | Content-Encoding: gzip
          GET /v1/health | If-Match: "9"
          """)
  void acceptsAHeaderThatDoesNoHarm(String line, String header) throws Exception {
    ask("PUT " + KEY, "", "old");
    assertEquals(200, ask(line, header, "{}").status());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          POST /v1/tasks | {"kind":"echo"} | 202
          POST /mcp | {"jsonrpc":"2.0","method":"notifications/initialized"} | 202
          """)
  void takesJsonThatIsOnlyLabelledAsCompressed(String line, String json, int status)
      throws Exception {
    assertEquals(status, ask(line, "Content-Encoding: gzip", json).status());
    assertEquals(415, ask(line, "Content-Encoding: gzip", "\037packed").status());
  }

  @Test
  void answersAKnownVersionWithoutItsValue() throws Exception {
    ask("PUT " + KEY, "", "old");
    Answer known = ask("GET " + KEY, "If-None-Match: \"7\", W/\"1\"", "");
    assertEquals(304, known.status());
    assertFalse(known.headers().containsKey("Content-Length"));
    Answer changed = ask("GET " + KEY, "If-None-Match: \"7\"", "");
    assertEquals("old", changed.body());
    assertEquals("no-store", changed.headers().get("Cache-Control"));
  }

  @ParameterizedTest
  @CsvSource({
    "Origin: https://mesh.example; Sec-Fetch-Site: same-origin, 200",
    "Origin: http://mesh.example:81; X-Forwarded-Host: mesh.example:81, 200",
    "Origin: http://mesh.example, 403",
    "Origin: null; Sec-Fetch-Site: cross-site, 403",
    "Origin: http://other.example; X-Forwarded-Host: mesh.example, 403",
    "Origin: https://other.mesh.example; Sec-Fetch-Site: same-site, 403",
    "Origin: http://mesh.example; Sec-Fetch-Site: cross-site; X-Forwarded-Host: mesh.example, 403"
  })
  void acceptsOnlyThePageAtTheProxysOwnAddress(String headers, int status) throws Exception {
    assertEquals(status, ask("PUT " + KEY, headers, "new").status());
  }

  @Test
  void takesNamesAndTheMethodFromTheQuery() throws Exception {
    String safe = "/v1/memory/*/a/*?segment=n%2Fs&segment=..%2F%2F";
    assertEquals(200, ask("POST " + safe + "&method=PUT", "", "value").status());
    assertEquals("value", get("/v1/memory/n%2Fs/a%2F..%2F%2F").body());
    assertEquals(400, ask("GET " + safe + "&segment=more", "", "").status());
    assertEquals(400, ask("GET " + safe + "&method=DELETE", "", "").status());
    assertEquals(400, ask("POST " + safe + "&method=GET", "", "").status());
    assertEquals(200, ask("POST " + safe + "&method=DELETE", "", "").status());
    assertEquals(404, ask("GET " + safe, "", "").status());
  }

  @Test
  void aNameInTheQueryChoosesNoRoute() throws Exception {
    assertEquals(404, ask("GET /v1/*?segment=health", "", "").status());
  }

  @Test
  void answersASenderThatWaitsInTheMiddleOfItsLines() throws Exception {
    try (RawClient client = new RawClient(peer.port())) {
      client.head("POST /v1/tasks", NDJSON, "Content-Length: " + 2 * LINE.length()).write(LINE);
      assertEquals("no", client.readHead().headers().get("X-Accel-Buffering"));
      assertTrue(client.readChunk().contains("status"));
      assertTrue(client.write(LINE).readChunk().contains("status"));
    }
  }
}
