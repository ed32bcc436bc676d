package dev.mesh.http.access;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.client.operator.TokenScope;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.Json;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.memory.KeyValue;
import dev.mesh.wire.Wire;
import dev.mesh.wire.WireException;
import java.util.Optional;

/**
 * A token without its secret, and its form in the shared memory.
 *
 * <p>Releases before 0.5 ignore unknown fields of a token, and skip a token with an unknown role.
 * So a scoped token is stored with the role {@value #SCOPED}, and its true role is in its scope.
 *
 * @param hash the hash of the newest secret
 * @param version the version of the entry from which the token was read
 */
public record StoredToken(
    String name,
    Role role,
    Optional<Scope> scope,
    String hash,
    String created,
    TokenLife life,
    NameMoves moves,
    long version) {
  private static final String SCOPED = "scoped";

  /** The stored form of a scope. A token with an unknown field in it is skipped. */
  private record StoredScope(String role, @Wire.Flat TokenScope limits) {}

  /** Returns the {@link Caller#tokenHash}, which a rotation keeps. */
  String id() {
    return life.firstHash().orElse(hash);
  }

  Caller owner() {
    return new Caller(Optional.of(name), role, scope, Optional.of(id()), Optional.empty());
  }

  StoredToken with(String newHash, TokenLife newLife) {
    return new StoredToken(name, role, scope, newHash, created, newLife, moves, version);
  }

  ObjectNode toJson() {
    ObjectNode json =
        JsonResponses.object()
            .put("role", scope.isPresent() ? SCOPED : role.text())
            .put("hash", hash)
            .put("created", created);
    scope.ifPresent(it -> json.set("scope", Wire.write(new StoredScope(role.text(), it.limits()))));
    setUnlessEmpty(json, "life", Wire.write(life));
    setUnlessEmpty(json, "moves", Wire.write(moves));
    return json;
  }

  private static void setUnlessEmpty(ObjectNode json, String field, JsonNode part) {
    if (!part.isEmpty()) {
      json.set(field, part);
    }
  }

  /**
   * Parses the token at a JSON pointer of an entry. Returns empty for an invalid entry, so that the
   * other tokens keep working.
   */
  static Optional<StoredToken> parse(String name, KeyValue entry, String pointer) {
    try {
      JsonNode json = Json.readTree(entry.value().toArray()).at(pointer);
      Optional<StoredScope> scoped =
          Optional.of(json.path("scope"))
              .filter(any -> json.path("role").asText().equals(SCOPED))
              .map(it -> Wire.parse("a scope", it, StoredScope.class));
      return Optional.of(
          new StoredToken(
              name,
              Role.parse(scoped.map(StoredScope::role).orElse(json.path("role").asText())),
              scoped.map(it -> new Scope(it.limits())),
              json.path("hash").asText(),
              json.path("created").asText(),
              Wire.parse("a token", partOf(json, "life"), TokenLife.class),
              Wire.parse("a token", partOf(json, "moves"), NameMoves.class),
              entry.version()));
    } catch (Problem | WireException e) {
      return Optional.empty();
    }
  }

  private static JsonNode partOf(JsonNode json, String field) {
    return json.has(field) ? json.get(field) : JsonResponses.object();
  }
}
