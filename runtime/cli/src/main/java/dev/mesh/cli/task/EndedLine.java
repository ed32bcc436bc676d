package dev.mesh.cli.task;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.cli.client.Console;
import dev.mesh.client.StoredHistory;
import dev.mesh.client.ValueCalls;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.task.json.HistoryJson;
import dev.mesh.task.json.Place;
import dev.mesh.wire.Wire;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.Reader;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The line of one task in an {@link EndedExport}. Each large value is downloaded when its turn
 * comes, and never becomes a text or a tree, which would take many times its size.
 *
 * @param task the task with the references of its large values
 * @param history empty if only previews are left
 */
record EndedLine(ValueCalls values, ObjectNode task, Optional<List<HistoryJson.Entry>> history) {

  private static final JsonFactory JSON = new JsonFactory();

  /** Returns false, after a part of the line, if a large value is gone. */
  boolean writeTo(OutputStream out) throws IOException {
    try (JsonGenerator json = Console.MAPPER.createGenerator(out)) {
      json.disable(JsonGenerator.Feature.AUTO_CLOSE_TARGET);
      return writeTask(json, out);
    }
  }

  private boolean writeTask(JsonGenerator json, OutputStream out) throws IOException {
    List<Place> large = Place.in(task, "").stream().filter(it -> task.equals(it.holder())).toList();
    ObjectNode small = Place.wordPreviews(task.deepCopy());
    large.forEach(it -> small.remove(it.field()));
    history.ifPresent(any -> small.remove("steps"));
    Optional.ofNullable(small.remove("history")).ifPresent(it -> small.set("attempts", it));
    begin(json, small);
    for (Place place : large) {
      Optional<byte[]> value = download(place.value());
      if (value.isEmpty()) {
        return false;
      }
      writeBytes(json, place.field(), place.field() + "Base64", value.get());
    }
    if (history.isPresent()) {
      json.writeArrayFieldStart("history");
      for (HistoryJson.Entry entry : history.get()) {
        if (!writeEntry(json, out, entry)) {
          return false;
        }
      }
      json.writeEndArray();
    }
    json.writeEndObject();
    json.writeRaw('\n');
    return true;
  }

  private boolean writeEntry(JsonGenerator json, OutputStream out, HistoryJson.Entry entry)
      throws IOException {
    byte[] value =
        entry.largeBytes() == 0
            ? entry.bytes().toArray()
            : download(LargeValue.referredBy(entry.bytes()).orElseThrow()).orElse(null);
    if (value == null) {
      return false;
    }
    begin(json, Wire.write(entry).without(List.of("value", "text", "base64")));
    if (isJsonInOneLine(value)) {
      json.writeFieldName("value");
      json.writeRawValue("");
      json.flush();
      out.write(value);
    } else {
      writeBytes(json, "text", "base64", value);
    }
    json.writeEndObject();
    return true;
  }

  private static void begin(JsonGenerator json, ObjectNode fields) throws IOException {
    json.writeStartObject();
    for (Map.Entry<String, JsonNode> it : fields.properties()) {
      json.writeFieldName(it.getKey());
      json.writeTree(it.getValue());
    }
  }

  private Optional<byte[]> download(LargeValue value) {
    return StoredHistory.unlessDropped(() -> values.read(task.path("id").asText(), value))
        .map(Bytes::toArray);
  }

  private static void writeBytes(JsonGenerator json, String asText, String asBase64, byte[] value)
      throws IOException {
    if (isText(value)) {
      json.writeFieldName(asText);
      json.writeUTF8String(value, 0, value.length);
    } else {
      json.writeBinaryField(asBase64, value);
    }
  }

  private static boolean isText(byte[] value) {
    try (Reader text = readerOf(value)) {
      text.transferTo(Writer.nullWriter());
      return true;
    } catch (IOException noText) {
      return false;
    }
  }

  private static boolean isJsonInOneLine(byte[] value) {
    try (JsonParser parser = JSON.createParser(readerOf(value))) {
      return parser.nextToken() != null
          && parser.skipChildren().nextToken() == null
          && parser.currentLocation().getLineNr() == 1;
    } catch (IOException noJson) {
      return false;
    }
  }

  /** Returns a reader that refuses anything but UTF-8. */
  private static Reader readerOf(byte[] value) {
    return new InputStreamReader(
        new ByteArrayInputStream(value), StandardCharsets.UTF_8.newDecoder());
  }
}
