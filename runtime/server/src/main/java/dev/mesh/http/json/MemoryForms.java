package dev.mesh.http.json;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.client.RemoteMemory;
import dev.mesh.http.api.Problem;
import dev.mesh.memory.Change;
import dev.mesh.memory.KeyValue;
import dev.mesh.memory.Listing;
import dev.mesh.memory.Memory;
import dev.mesh.memory.Transaction;
import dev.mesh.memory.WriteOptions;
import dev.mesh.wire.JsonFields;
import dev.mesh.wire.MemoryJson;
import dev.mesh.wire.Wire;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** Converts between a peer's types of the shared memory and the records of the routes. */
public final class MemoryForms {
  private MemoryForms() {}

  public static RemoteMemory.Listing listing(Listing page) {
    List<RemoteMemory.Entry> entries =
        page.entries().stream().map(it -> entry(it.key(), it.entry())).toList();
    return new RemoteMemory.Listing(
        entries,
        page.more() ? Optional.of(entries.get(entries.size() - 1).key()) : Optional.empty());
  }

  public static RemoteMemory.Entry entry(String key, KeyValue it) {
    return new RemoteMemory.Entry(key, it.version(), it.expires(), it.session(), it.value());
  }

  public static MemoryJson.Change change(Change change) {
    Optional<KeyValue> entry = change.entry();
    return new MemoryJson.Change(
        change.key(),
        entry.map(KeyValue::version).orElse(Memory.ABSENT),
        entry.flatMap(KeyValue::expires),
        entry.flatMap(KeyValue::session),
        entry.map(KeyValue::value),
        change.revision());
  }

  public static Transaction transaction(JsonNode json) {
    RemoteMemory.Transaction asked =
        Wire.parse("a transaction", json, RemoteMemory.Transaction.class);
    if (!json.has("compare") && !json.has("write")) {
      throw Problem.invalid(
          "a transaction is an object with the lists 'compare' and 'write', not "
              + JsonFields.brief(json));
    }
    Transaction transaction = Transaction.empty();
    for (RemoteMemory.Comparison it : asked.compare()) {
      transaction = transaction.ifVersion(it.key(), it.version());
    }
    for (RemoteMemory.Write it : asked.write()) {
      if (it.value().isPresent() == it.delete()) {
        throw Problem.invalid(
            "the write of '%s' needs either a 'value' or \"delete\": true".formatted(it.key()));
      }
      WriteOptions lifetime = new WriteOptions(OptionalLong.empty(), it.ttl(), it.session());
      transaction =
          it.delete()
              ? transaction.delete(it.key())
              : transaction.put(it.key(), it.value().get().toArray(), lifetime);
    }
    return transaction;
  }
}
