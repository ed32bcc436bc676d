package dev.mesh.task.json;

import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.NullNode;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.task.data.TaskHistory;
import dev.mesh.wire.ExactJson;
import dev.mesh.wire.JsonFields;
import dev.mesh.wire.Wire;
import java.io.IOException;
import java.time.Instant;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Optional;

/** A page of a history with whole values, for operators. */
public record HistoryJson(List<Entry> entries, Optional<Integer> next) {
  /** Leaves room for the levels of the page within what readers of JSON accept. */
  private static final int MAX_DEPTH = 100;

  private static final ObjectMapper READER = ExactJson.newMapper();

  static {
    READER
        .getFactory()
        .setStreamReadConstraints(
            StreamReadConstraints.builder().maxNestingDepth(MAX_DEPTH).build());
  }

  /**
   * An entry, with the first of three forms that keeps its bytes.
   *
   * @param largeBytes the size of the large value, if {@code value} is a reference
   * @param tookMillis the length of the step's last try; 0 unless its kind is exact
   */
  public record Entry(
      String name,
      Instant at,
      Optional<PeerId> peer,
      Optional<JsonNode> value,
      Optional<String> text,
      Optional<String> base64,
      @Wire.Sparse int largeBytes,
      @Wire.Sparse long tookMillis) {
    public static Entry of(TaskHistory.Entry entry, long tookMillis) {
      Optional<LargeValue> large =
          LargeValue.referredBy(entry.value()).filter(any -> Place.mayBeLarge(entry.name()));
      byte[] bytes = large.map(LargeValue::reference).orElse(entry.value()).toArray();
      Optional<JsonNode> json = exactJson(bytes);
      Optional<byte[]> other = Optional.of(bytes).filter(any -> json.isEmpty());
      Optional<String> text = other.flatMap(JsonFields::utf8);
      return new Entry(
          entry.name(),
          entry.at(),
          entry.peer(),
          json,
          text,
          other.filter(any -> text.isEmpty()).map(Base64.getEncoder()::encodeToString),
          large.map(LargeValue::length).orElse(0),
          tookMillis);
    }

    /** Returns the stored bytes, which may be a reference. */
    public Bytes bytes() {
      return text.isPresent() || base64.isPresent()
          ? StreamJson.bytesOf(text, base64)
          : Bytes.wrap(JsonFields.compact(value.orElse(NullNode.getInstance())));
    }
  }

  public static HistoryJson of(TaskHistory page) {
    return new HistoryJson(
        page.entries().stream().map(it -> Entry.of(it, 0)).toList(), page.next());
  }

  private static Optional<JsonNode> exactJson(byte[] bytes) {
    try {
      return Optional.of(READER.readTree(bytes))
          .filter(it -> Arrays.equals(JsonFields.compact(it), bytes));
    } catch (IOException | NumberFormatException noJson) {
      return Optional.empty();
    }
  }
}
