package dev.mesh.task.json;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.protocols.tasks.history.EntryKind;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A field of an answer that has a reference in the place of its value.
 *
 * @param task the task whose ledger has the value
 */
public record Place(ObjectNode holder, String field, String task, LargeValue value) {
  /** With the value {@link #REFERENCES}, this header of a request lets references stay. */
  public static final String HEADER = "Mesh-Values";

  public static final String REFERENCES = "references";

  private static final List<String> FIELDS = List.of("payload", "result", "value");
  private static final List<String> PARTS = List.of("task", "steps", "predecessors");
  private static final List<String> PREVIEWED = List.of("steps", "ready", "yours");

  /** No reference is longer. */
  private static final int MAX_CHARS = 128;

  /** Returns the reference as it stands in the field. */
  public Bytes reference() {
    return Bytes.utf8(holder.path(field).asText());
  }

  /**
   * Finds the references in a task, a claimed task, a page of steps, or an array of those.
   *
   * @param task the id for an answer that has none; else empty text
   */
  public static List<Place> in(JsonNode answer, String task) {
    List<Place> found = new ArrayList<>();
    find(answer, task, found);
    return found;
  }

  private static void find(JsonNode json, String known, List<Place> found) {
    if (!(json instanceof ObjectNode object)) {
      for (JsonNode element : json) {
        find(element, known, found);
      }
    } else if (!object.has("name") || mayBeLarge(object.get("name").asText())) {
      String task = known.isEmpty() ? object.path("id").asText() : known;
      for (String field : FIELDS) {
        Optional<LargeValue> value = referredBy(object.path(field));
        if (value.isPresent()) {
          found.add(new Place(object, field, task, value.get()));
        }
      }
      for (String part : PARTS) {
        find(object.path(part), task, found);
      }
    }
  }

  /** Replaces each preview that is a reference by words, in a task or a list of ready tasks. */
  public static <T extends JsonNode> T wordPreviews(T answer) {
    if (!(answer instanceof ObjectNode object)) {
      answer.forEach(Place::wordPreviews);
    } else {
      Optional<LargeValue> value = referredBy(object.path("preview"));
      if (value.isPresent() && (!object.has("name") || mayBeLarge(object.get("name").asText()))) {
        object.put("preview", "(a value of %s bytes)".formatted(value.get().length()));
      }
      for (String part : PREVIEWED) {
        wordPreviews(object.path(part));
      }
    }
    return answer;
  }

  /** Returns whether an entry of a history can have a large value. */
  public static boolean mayBeLarge(String entry) {
    return EntryKind.of(entry).mayBeLarge();
  }

  private static Optional<LargeValue> referredBy(JsonNode field) {
    return field.isTextual() && field.textValue().length() <= MAX_CHARS
        ? LargeValue.referredBy(Bytes.utf8(field.textValue()))
        : Optional.empty();
  }
}
