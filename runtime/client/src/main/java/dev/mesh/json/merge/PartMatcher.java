package dev.mesh.json.merge;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import java.util.Optional;

/**
 * Says which object of a next value gets which of the stored fields that its type does not know.
 */
public interface PartMatcher {
  /** An unknown field, and the object of the next value that it belongs to. */
  record Field(Part owner, String name, JsonNode value, String path, boolean isCertain) {
    void add() {
      ((ObjectNode) owner.json).set(name, value);
    }

    void remove() {
      ((ObjectNode) owner.json).remove(name);
    }
  }

  /**
   * The fields that have found an owner.
   *
   * @param possibleCopies the paths at which a changed copy may lose or gain unknown fields
   */
  record Match(List<Field> fields, List<String> possibleCopies) {}

  /**
   * Finds the owners.
   *
   * @param present the stored value; empty if it has no unknown fields
   * @param handedOut the readings whose objects the writer has got
   * @param isSameTop false if the top object has become another subtype
   */
  Match match(Optional<Reading> present, List<Reading> handedOut, Part next, boolean isSameTop);

  /** Notes that the value was removed, with its unknown fields. */
  default void forget() {}

  /** Returns how a program avoids {@link Match#possibleCopies}. */
  default String remedy() {
    return "keep each object under one key of a map";
  }
}
