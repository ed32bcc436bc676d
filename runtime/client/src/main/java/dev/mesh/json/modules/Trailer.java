package dev.mesh.json.modules;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * What travels beside the JSON of a value, as white space after it that any other reader skips. The
 * white space spells a JSON object, with two bits in each character and the highest bits first.
 *
 * @param classes the class in each slot of the type {@code Object}, see {@link UntypedReader}
 * @param kept the names of the fields that the writer has kept without knowing them
 */
public record Trailer(Map<String, String> classes, Set<String> kept) {
  public static final Trailer NONE = new Trailer(Map.of(), Set.of());

  private static final String DIGITS = " \t\n\r";
  private static final int DIGITS_IN_BYTE = 4;
  private static final String CLASSES = "javaClasses";
  private static final String KEPT = "javaKept";

  /** Returns the trailer after some JSON. The white space of another writer counts as none. */
  public static Trailer after(byte[] json) {
    int start = startIn(json);
    byte[] text = new byte[(json.length - start) / DIGITS_IN_BYTE];
    for (int i = 0; i < text.length * DIGITS_IN_BYTE; i++) {
      int at = i / DIGITS_IN_BYTE;
      text[at] = (byte) ((text[at] << 2) | DIGITS.indexOf(json[start + i]));
    }
    return text.length > 0 && text[0] == '{' ? parse(text) : NONE;
  }

  /** Returns whether JSON ends in more than a line break that this library has not written. */
  public static boolean isForeign(byte[] json) {
    byte[] space = Arrays.copyOfRange(json, startIn(json), json.length);
    return !new String(space, StandardCharsets.UTF_8).matches("\r?\n?")
        && !Arrays.equals(space, after(json).appendTo(new byte[0]));
  }

  /** Returns JSON without the trailer of this library. */
  public static byte[] strip(byte[] json) {
    return after(json).equals(NONE) ? json : Arrays.copyOf(json, startIn(json));
  }

  private static int startIn(byte[] json) {
    int start = json.length;
    while (start > 0 && DIGITS.indexOf(json[start - 1]) >= 0) {
      start--;
    }
    return start;
  }

  private static Trailer parse(byte[] text) {
    try {
      JsonNode fields = Trees.MAPPER.readTree(text);
      Trailer trailer = new Trailer(new TreeMap<>(), new TreeSet<>());
      fields.path(CLASSES).forEachEntry((slot, it) -> trailer.classes.put(slot, it.asText()));
      fields.path(KEPT).forEach(it -> trailer.kept.add(it.asText()));
      return trailer;
    } catch (IOException ofOtherWriter) {
      return NONE;
    }
  }

  public byte[] appendTo(byte[] json) {
    ObjectNode fields = Trees.MAPPER.createObjectNode();
    new TreeMap<>(classes).forEach((slot, it) -> fields.withObjectProperty(CLASSES).put(slot, it));
    new TreeSet<>(kept).forEach(it -> fields.withArrayProperty(KEPT).add(it));
    if (fields.isEmpty()) {
      return json;
    }
    byte[] text = fields.toString().getBytes(StandardCharsets.UTF_8);
    byte[] all = Arrays.copyOf(json, json.length + text.length * DIGITS_IN_BYTE);
    for (int i = 0; i < text.length * DIGITS_IN_BYTE; i++) {
      int shift = 2 * (DIGITS_IN_BYTE - 1 - i % DIGITS_IN_BYTE);
      all[json.length + i] = (byte) DIGITS.charAt((text[i / DIGITS_IN_BYTE] >> shift) & 3);
    }
    return all;
  }
}
