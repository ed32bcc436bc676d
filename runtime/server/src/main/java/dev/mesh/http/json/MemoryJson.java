package dev.mesh.http.json;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.Json;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.memory.Change;
import dev.mesh.memory.KeyValue;
import dev.mesh.memory.Listing;
import dev.mesh.memory.Memory;
import dev.mesh.memory.MemoryUsage;
import dev.mesh.memory.Transaction;
import dev.mesh.memory.WriteOptions;
import dev.mesh.protocols.Bytes;
import dev.mesh.wire.JsonFields;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/**
 * Writes entries of the shared memory as JSON, and reads transactions. The field {@code value}
 * holds a value that is valid UTF-8; {@code valueBase64} holds any other value.
 */
public final class MemoryJson {
  private MemoryJson() {}

  /**
   * Writes a page of entries. If there are more entries, the field {@code after} holds the cursor
   * for requesting the next page.
   */
  public static ObjectNode write(Listing listing) {
    ObjectNode json = JsonNodeFactory.instance.objectNode();
    ArrayNode entries = json.putArray("entries");
    String lastKey = "";
    for (Listing.Keyed found : listing.entries()) {
      entries.add(write(found.key(), found.entry()));
      lastKey = found.key();
    }
    if (listing.more()) {
      json.put("after", lastKey);
    }
    return json;
  }

  /** Writes the first {@code limit} names, and the cursor {@code after} if there are more. */
  public static ObjectNode writeNamespaces(List<String> names, int limit) {
    ObjectNode json = JsonResponses.object();
    names.stream().limit(limit).forEach(json.putArray("namespaces")::add);
    return names.size() > limit ? json.put("after", names.get(limit - 1)) : json;
  }

  public static ObjectNode write(MemoryUsage usage) {
    return JsonNodeFactory.instance
        .objectNode()
        .put("group", usage.group())
        .put("keys", usage.keys())
        .put("maxKeys", usage.maxKeys())
        .put("bytes", usage.bytes())
        .put("maxBytes", usage.maxBytes());
  }

  public static ObjectNode write(Change change) {
    ObjectNode json =
        change
            .entry()
            .map(entry -> write(change.key(), entry))
            .orElseGet(JsonNodeFactory.instance::objectNode);
    if (!change.key().isEmpty()) {
      json.put("key", change.key());
    }
    change.revision().ifPresent(revision -> json.put("revision", revision));
    return json;
  }

  private static ObjectNode write(String key, KeyValue entry) {
    ObjectNode json =
        JsonNodeFactory.instance.objectNode().put("key", key).put("version", entry.version());
    entry.expires().ifPresent(at -> json.put("expires", at.toString()));
    entry.session().ifPresent(id -> json.put("session", id));
    Json.putBytes(json, "value", entry.value());
    return json;
  }

  public static ObjectNode write(Memory.Counter counter) {
    return JsonResponses.object().put("version", counter.version()).put("value", counter.value());
  }

  public static ObjectNode writeVersions(Map<String, Long> versions) {
    ObjectNode json = JsonResponses.object();
    versions.forEach(json.putObject("versions")::put);
    return json;
  }

  public static Transaction readTransaction(JsonNode json) {
    Json.refuseUnknownFields("a transaction", json, Set.of("compare", "write"));
    if (!json.has("compare") && !json.has("write")) {
      throw Problem.invalid(
          "a transaction is an object with the lists 'compare' and 'write', not "
              + JsonFields.brief(json));
    }
    Transaction transaction = Transaction.empty();
    for (JsonNode comparison : JsonFields.objects(json, "compare")) {
      Json.refuseUnknownFields("a comparison", comparison, Set.of("key", "version"));
      long version =
          JsonFields.number(comparison, "version")
              .orElseThrow(
                  () -> Problem.missing("version", "7, or 0 for a key that must not exist"));
      transaction = transaction.ifVersion(key(comparison), version);
    }
    for (JsonNode write : JsonFields.objects(json, "write")) {
      transaction = withWrite(transaction, write);
    }
    return transaction;
  }

  private static Transaction withWrite(Transaction transaction, JsonNode write) {
    Json.refuseUnknownFields(
        "a write", write, Set.of("key", "value", "valueBase64", "delete", "ttl", "session"));
    Optional<Bytes> value = JsonFields.bytes(write, "value");
    if (value.isPresent() == JsonFields.flag(write, "delete").orElse(false)) {
      throw Problem.invalid(
          "the write of '%s' needs either a 'value' or \"delete\": true".formatted(key(write)));
    }
    WriteOptions lifetime =
        new WriteOptions(
            OptionalLong.empty(),
            JsonFields.duration(write, "ttl"),
            JsonFields.text(write, "session"));
    return value.isPresent()
        ? transaction.put(key(write), value.get().toArray(), lifetime)
        : transaction.delete(key(write));
  }

  private static String key(JsonNode json) {
    return JsonFields.text(json, "key").orElseThrow(() -> Problem.missing("key", "\"colour\""));
  }
}
