package dev.mesh.task.replay.flow;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.task.replay.history.RunHistory;
import java.lang.reflect.Type;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Tells a renamed field from untidy input. Both look the same: a value has a field that the type
 * lacks, and lacks one that the type has. So a run notes the shapes of the types that it reads. A
 * type has changed if its shape is new, while a noted shape has not come again. Thread-safe.
 *
 * <p>The note has the hash of each shape as a word. If there is room, a last word has {@code +} and
 * the hashes of the fields for each shape, which show whether a type has only gained fields.
 */
public final class ReadTypes {
  private static final int MAX_NOTED = 100;
  private static final String FIELDS = "+";

  private final RunHistory history;
  private final Map<String, TypeShape> used = new LinkedHashMap<>();
  private int noted;

  public ReadTypes(RunHistory history) {
    this.history = history;
  }

  /** Notes that the handler will read a value as this type, and returns the type's shape. */
  public synchronized TypeShape use(Type type) {
    TypeShape shape = TypeShape.of(type);
    if (used.size() < MAX_NOTED) {
      used.putIfAbsent(shape.hash(), shape);
    }
    return shape;
  }

  /** Returns whether a type has changed in another way than by gaining fields. */
  public synchronized boolean mayHaveLostField(TypeShape shape) {
    List<String> earlier = earlier();
    if (earlier.contains(shape.hash()) || used.keySet().containsAll(earlier)) {
      return false;
    }
    // Runs use their types in the same order, so the Nth new shape replaces the Nth that is gone.
    List<String> gone = earlier.stream().filter(it -> !used.containsKey(it)).toList();
    int place =
        used.keySet().stream().filter(it -> !earlier.contains(it)).toList().indexOf(shape.hash());
    if (place < 0 || place >= gone.size()) {
      return true;
    }
    String before = gone.get(place);
    return !fieldsOf(earlier.indexOf(before))
        .map(shape::hasAll)
        .orElseGet(() -> shape.isExtensionOf(before));
  }

  private List<String> words() {
    return history
        .find(EntryKind.TYPES)
        .map(it -> List.of(it.value().asUtf8().split(" ")))
        .orElse(List.of());
  }

  private List<String> earlier() {
    return words().stream().filter(it -> !it.startsWith(FIELDS)).toList();
  }

  private Optional<String> fieldsOf(int shape) {
    return words().stream()
        .filter(it -> it.startsWith(FIELDS))
        .flatMap(it -> List.of(it.split("\\" + FIELDS, -1)).stream())
        .skip(shape + 1L)
        .findFirst();
  }

  /**
   * Returns the value of a new note, if the run has used other types than the last note has.
   *
   * @param withFields whether the mesh's level allows the last word
   */
  synchronized Optional<Bytes> takeNote(boolean withFields) {
    boolean isNew = used.size() > noted && !List.copyOf(used.keySet()).equals(earlier());
    noted = used.size();
    if (!isNew) {
      return Optional.empty();
    }
    String hashes = String.join(" ", used.keySet());
    String fields =
        used.values().stream().map(it -> FIELDS + it.fieldHashes()).collect(Collectors.joining());
    boolean addsFields =
        withFields
            && fields.length() > used.size()
            && hashes.length() + 1 + fields.length() <= EntryKind.TYPES.maxNoteBytes();
    return Optional.of(Bytes.utf8(addsFields ? hashes + " " + fields : hashes));
  }
}
