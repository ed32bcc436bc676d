package dev.mesh.wire;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;

/**
 * Moves the {@link TypeNotes} of all values in a request or an answer into fields like {@code
 * payloadTypes}, and back. It never looks into a user's own JSON.
 */
public final class TypeFields {
  /**
   * With the value {@link #FIELDS}, a request asks for such fields, and an answer says that all
   * peers read them. Peers of 0.5 ignore this header.
   */
  public static final String HEADER = "Mesh-Types";

  public static final String FIELDS = "fields";
  public static final String SUFFIX = "Types";

  /** A query parameter that says that a signal's body is an object with the value and its notes. */
  public static final String WITH_TYPES = "withTypes";

  private static final List<String> VALUES =
      List.of("payload", "result", "value", "reply", "state");
  private static final List<String> PARTS =
      List.of("task", "steps", "predecessors", "batch", "running", "results", "continueAsNew");

  /** The name of a value, by the names of the fields that may hold that value. */
  private static final Map<String, String> VALUE_OF_FIELD = new HashMap<>();

  static {
    for (String name : VALUES) {
      VALUE_OF_FIELD.put(name, name);
      VALUE_OF_FIELD.put(name + "Base64", name);
    }
  }

  private TypeFields() {}

  /** Returns a copy in which notes have their own fields; empty if no value has notes. */
  public static Optional<JsonNode> split(JsonNode json) {
    if (!mayHaveNotes(json)) {
      return Optional.empty();
    }
    JsonNode copy = json.deepCopy();
    forEachValue(copy, TypeFields::split);
    return Optional.of(copy).filter(it -> !it.equals(json));
  }

  private static void split(ObjectNode holder, String name) {
    if (!endsInBlank(holder, name) || holder.has(name + SUFFIX)) {
      return;
    }
    try {
      JsonFields.bytes(holder, name)
          .flatMap(TypeNotes::split)
          .ifPresent(it -> put(holder, name, it));
    } catch (WireException invalid) {
      // The peer refuses this value, and says why.
    }
  }

  private static void put(ObjectNode holder, String name, TypeNotes notes) {
    if (holder.hasNonNull(name)) {
      holder.put(name, notes.value().asUtf8());
    } else {
      JsonFields.putBase64(holder, name, notes.value().toArray());
    }
    holder.put(name + SUFFIX, notes.text());
  }

  /** Gives each value of an answer its stored form, in place. */
  public static void join(JsonNode json) {
    forEachValue(
        json,
        (holder, name) -> {
          if (holder.has(name + SUFFIX)) {
            JsonFields.bytes(holder, name).ifPresent(it -> JsonFields.putBytes(holder, name, it));
            holder.remove(name + SUFFIX);
          }
        });
  }

  private static boolean mayHaveNotes(JsonNode json) {
    if (json instanceof ObjectNode holder) {
      for (Map.Entry<String, JsonNode> field : holder.properties()) {
        String value = VALUE_OF_FIELD.get(field.getKey());
        if (value != null
            ? endsInBlank(holder, value)
            : PARTS.contains(field.getKey()) && mayHaveNotes(field.getValue())) {
          return true;
        }
      }
      return false;
    }
    for (JsonNode element : json) {
      if (mayHaveNotes(element)) {
        return true;
      }
    }
    return false;
  }

  /** Looks only at the last byte, so that a value without notes is not decoded. */
  private static boolean endsInBlank(ObjectNode holder, String name) {
    String text = holder.path(name).textValue();
    if (text != null) {
      return !text.isEmpty() && TypeNotes.isBlank(text.charAt(text.length() - 1));
    }
    String base64 = holder.path(name + "Base64").textValue();
    if (base64 == null || base64.length() < 4) {
      return false;
    }
    try {
      byte[] last = Base64.getDecoder().decode(base64.substring(base64.length() - 4));
      return TypeNotes.isBlank(last[last.length - 1]);
    } catch (IllegalArgumentException noBase64) {
      return false;
    }
  }

  private static void forEachValue(JsonNode json, BiConsumer<ObjectNode, String> action) {
    if (json instanceof ObjectNode holder) {
      VALUES.forEach(name -> action.accept(holder, name));
      PARTS.forEach(part -> forEachValue(holder.path(part), action));
    } else if (json.isArray()) {
      json.forEach(it -> forEachValue(it, action));
    }
  }
}
