package dev.mesh.wire;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.json.modules.Trailer;
import dev.mesh.protocols.Bytes;
import dev.mesh.task.json.ForeignFields;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

class TypeFieldsTest {
  private static final List<String> NOTES =
      List.of("ts0D", "{\"javaKept\":[\"größe\"]}", "py:eNqrrgUAAXUA+Q==");

  private static ObjectNode object() {
    return JsonNodeFactory.instance.objectNode();
  }

  private static String stored(String notes) {
    return new TypeNotes(Bytes.utf8("7"), notes).join("value").asUtf8();
  }

  @Test
  void movesTheNotesOfEachLibraryButNothingInAUsersJson() {
    assertEquals(Set.of("größe"), Trailer.after(Bytes.utf8(stored(NOTES.get(1))).toArray()).kept());
    for (String notes : NOTES) {
      ObjectNode task = object();
      task.putArray("steps").addObject().put("value", stored(notes));
      task.putObject("state").put("value", stored(notes));
      assertTrue(TypeNotes.mayBeIn(Bytes.wrap(JsonFields.compact(task))));
      JsonNode split = TypeFields.split(task).orElseThrow();
      assertEquals(object().put("value", "7").put("valueTypes", notes), split.at("/steps/0"));
      assertEquals(task.get("state"), split.get("state"));
      TypeFields.join(split);
      assertEquals(task, split);
    }
  }

  @Test
  void keepsEachByteOfAnyValue() {
    for (String text : List.of("", " ", "a\n", "7" + " \t\r\n".repeat(9), stored("ts0D") + "\n")) {
      assertEquals(Optional.empty(), TypeFields.split(object().put("value", text)));
    }
    Random random = new Random(1);
    byte[] letters = {' ', '\t', '\n', '\r', 'x', -1};
    for (int i = 0; i < 2_000; i++) {
      byte[] bytes = Bytes.utf8(stored(NOTES.get(i % NOTES.size()))).toArray();
      bytes[random.nextInt(bytes.length)] = letters[random.nextInt(letters.length)];
      ObjectNode json = object();
      JsonFields.putBase64(json, "value", bytes);
      assertEquals(
          Optional.of(Bytes.wrap(bytes)),
          JsonFields.bytes(TypeFields.split(json).orElse(json), "value"));
    }
  }

  @Test
  void refusesInvalidNotesUnlessTheyMayBeAClientsOwnField() {
    for (String notes : List.of("", "date", "py:eN?", "ts" + "1D".repeat(40_000))) {
      assertThrows(WireException.class, () -> stored(notes));
      assertTrue(isOwn("payloadTypes", notes));
    }
    assertThrows(
        WireException.class, () -> JsonFields.bytes(object().put("valueTypes", "ts0D"), "value"));
    assertTrue(isOwn("payloadType", "order"));
    assertFalse(isOwn("payloadTypes", "ts0D"));
  }

  private static boolean isOwn(String field, String text) {
    return ForeignFields.isOwn(Map.entry(field, object().textNode(text)), Instant.EPOCH);
  }
}
