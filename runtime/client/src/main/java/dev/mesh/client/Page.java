package dev.mesh.client;

import com.fasterxml.jackson.databind.JsonNode;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/**
 * One page of a list of tasks or schedules.
 *
 * @param items the JSON array of the answer
 * @param next the value of the parameter {@code after} for the next page; empty at the list's end
 */
public record Page(JsonNode items, Optional<String> next) {
  /** Reads a page. {@code path} is a route that answers with a {@code Link} header. */
  public static Page read(MeshClient client, String path) {
    HttpResponse<byte[]> answer = client.read(path);
    return new Page(
        MeshClient.json(new String(answer.body(), StandardCharsets.UTF_8)),
        answer.headers().firstValue("Link").flatMap(Urls::cursorIn));
  }
}
