package dev.mesh.metrics;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Plural;
import dev.mesh.protocols.tasks.activity.Demand;
import java.time.Instant;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** The reading at which a {@link Demand} needed the most slots. */
record KindPeak(
    String kind, List<String> capabilities, long millis, long running, long due, long slots) {
  private static final int MAX_KEPT = 20;

  /** Of equal readings, the latest counts. */
  private static final Comparator<KindPeak> HIGHEST_FIRST =
      Comparator.comparingLong(KindPeak::neededSlots)
          .thenComparingLong(KindPeak::millis)
          .reversed();

  static KindPeak of(Demand it, Instant now) {
    return new KindPeak(
        it.kind(), it.capabilities(), now.toEpochMilli(), it.running(), it.due(), it.slots());
  }

  /** Keeps the highest reading of each of the {@value #MAX_KEPT} highest demands. */
  static List<KindPeak> highest(Stream<KindPeak> readings) {
    Map<String, KindPeak> peaks = new LinkedHashMap<>();
    readings.sorted(HIGHEST_FIRST).forEachOrdered(it -> peaks.putIfAbsent(it.name(), it));
    return peaks.values().stream().limit(MAX_KEPT).toList();
  }

  private String name() {
    return "kind '" + kind + "'" + (capabilities.isEmpty() ? "" : " with " + capabilities);
  }

  private long neededSlots() {
    return running + due;
  }

  boolean isSaturated() {
    return due > 0 && neededSlots() > slots;
  }

  String summary() {
    return "%s needed %s, and its workers had %d"
        .formatted(name(), Plural.of(neededSlots(), "slot"), slots);
  }

  void put(ObjectNode json) {
    capabilities.forEach(json.put("kind", kind).putArray("capabilities")::add);
    json.put("time", Instant.ofEpochMilli(millis).toString())
        .put("running", running)
        .put("due", due)
        .put("slots", slots)
        .put("slotsNeeded", neededSlots())
        .put("saturated", isSaturated());
  }

  void write(BinaryWriter out) {
    out.text(kind).texts(capabilities).i64(millis).i64(running).i64(due).i64(slots);
  }

  static KindPeak read(BinaryReader in) {
    return new KindPeak(in.text(), in.texts(), in.i64(), in.i64(), in.i64(), in.i64());
  }
}
