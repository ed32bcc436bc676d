package dev.mesh.multijvm.samples.writer;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.multijvm.samples.writer.Sample.Probe;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** Collects the requests that read a sample's contents, and records their answers at the end. */
final class Recorder {
  /** The fields that depend on the time or on the running peers, and MCP's copy of an answer. */
  private static final List<String> VOLATILE = List.of("why", "next", "content", "_meta");

  private record Wanted(Request request, long validUntilMillis, List<String> ignored) {}

  private final Set<Wanted> wanted = new LinkedHashSet<>();

  /** Adds a request whose answer stays true, except for the ignored fields. */
  void add(Request request, String... ignored) {
    addUntil(Instant.ofEpochMilli(Long.MAX_VALUE), request, ignored);
  }

  void addUntil(Instant end, Request request, String... ignored) {
    List<String> fields = Stream.concat(VOLATILE.stream(), Stream.of(ignored)).toList();
    wanted.add(new Wanted(request, end.toEpochMilli(), fields));
  }

  /** Adds a request whose answer stays true in all its fields, whatever their names are. */
  void addWhole(Request request) {
    wanted.add(new Wanted(request, Long.MAX_VALUE, List.of()));
  }

  List<Probe> ask(SampleClient client) {
    List<Probe> probes = new ArrayList<>();
    for (Wanted it : wanted) {
      JsonNode answer = client.call(it.request());
      remove(answer, it.ignored());
      probes.add(new Probe(it.request(), answer, it.validUntilMillis()));
    }
    return probes;
  }

  private static void remove(JsonNode json, List<String> fields) {
    if (json instanceof ObjectNode object) {
      object.remove(fields);
    }
    json.forEach(child -> remove(child, fields));
  }
}
