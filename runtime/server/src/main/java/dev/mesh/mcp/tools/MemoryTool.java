package dev.mesh.mcp.tools;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.client.RemoteMemory;
import dev.mesh.http.access.Role;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.json.MemoryForms;
import dev.mesh.memory.Consistency;
import dev.mesh.memory.Listing;
import dev.mesh.memory.Memory;
import dev.mesh.memory.WriteOptions;
import dev.mesh.protocols.Bytes;
import dev.mesh.wire.Wire;
import dev.mesh.wire.WireException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/** The tool {@code memory_usage}, for the shared memory. */
final class MemoryTool {
  private static final int LIST_PAGE = 100;

  private MemoryTool() {}

  static CompletionStage<ObjectNode> call(ToolCall call) {
    String namespace = call.text("namespace").orElse("default");
    String action = call.required("action", "retrieve");
    call.agent
        .caller()
        .checkNamespace(namespace, action.equals("store") || action.equals("delete"));
    Memory memory = call.mesh.memory(namespace);
    return switch (action) {
      case "store" -> store(call, memory);
      case "retrieve" ->
          memory
              .get(key(call))
              .thenApply(found ->
                  found
                      .map(it -> write(MemoryForms.entry(key(call), it)))
                      .orElseGet(() -> named(call))
                      .put("found", found.isPresent()));
      case "delete" -> delete(call, memory);
      case "list" -> page(call, memory, call.text("key").orElse(""), LIST_PAGE, entry -> true);
      default -> search(call, memory);
    };
  }

  private static String key(ToolCall call) {
    return call.required("key", "plan");
  }

  private static ObjectNode named(ToolCall call) {
    return JsonResponses.object().put("key", key(call));
  }

  private static CompletionStage<ObjectNode> store(ToolCall call, Memory memory) {
    call.beginChange(Role.WORK);
    Bytes value =
        call.content("value")
            .orElseThrow(() -> WireException.missing("value", "\"any text or JSON\""));
    WriteOptions options =
        call.duration("ttl", TimeUnit.SECONDS)
            .map(WriteOptions.ALWAYS::expiringIn)
            .orElse(WriteOptions.ALWAYS);
    return memory
        .write(key(call), value.toArray(), options)
        .thenApply(version -> named(call).put("version", version));
  }

  private static CompletionStage<ObjectNode> delete(ToolCall call, Memory memory) {
    call.beginChange(Role.WORK);
    return memory.delete(key(call)).thenApply(existed -> named(call).put("found", existed));
  }

  private static CompletionStage<ObjectNode> search(ToolCall call, Memory memory) {
    String text = call.content("value").map(Bytes::asUtf8).orElseGet(() -> key(call));
    return page(
        call,
        memory,
        "",
        Memory.MAX_LIST,
        it -> it.key().contains(text) || it.value().asUtf8().contains(text));
  }

  /** Reads one page of entries, and returns those that match. */
  private static CompletionStage<ObjectNode> page(
      ToolCall call,
      Memory memory,
      String prefix,
      int limit,
      Predicate<RemoteMemory.Entry> matches) {
    return memory
        .list(
            new Listing.Query(
                prefix, call.text("after").orElse(""), limit, Consistency.LINEARIZABLE))
        .thenApply(MemoryForms::listing)
        .thenApply(page ->
            write(
                new RemoteMemory.Listing(
                    page.entries().stream().filter(matches).toList(), page.after())));
  }

  /** Leaves out the sessions, because anyone who knows a session's id can act as its owner. */
  private static ObjectNode write(Record answer) {
    ObjectNode json = Wire.write(answer);
    json.findParents("session").forEach(entry -> ((ObjectNode) entry).remove("session"));
    return json;
  }
}
