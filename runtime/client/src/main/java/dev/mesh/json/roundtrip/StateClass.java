package dev.mesh.json.roundtrip;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import dev.mesh.json.modules.Members;
import dev.mesh.json.modules.Trailer;
import dev.mesh.protocols.Bytes;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Notes in the {@link Trailer} that a key's state is of a subclass, because its writer declares no
 * type. The names only serve a warning, so stored bytes never choose code.
 */
public final class StateClass {
  /** Has the names of the class and of its superclasses, with spaces between them. */
  private static final String SLOT = "(class)";

  private StateClass() {}

  /** Returns the JSON of a state with the note that fits its value, which may be none. */
  public static Bytes note(Bytes state, Object value) {
    byte[] json = state.toArray();
    Trailer trailer = Trailer.after(json);
    List<String> names =
        Stream.<Class<?>>iterate(
                value.getClass(), it -> it != null && !Members.isOfJdk(it), Class::getSuperclass)
            .map(Class::getName)
            .toList();
    Map<String, String> classes = new HashMap<>(trailer.classes());
    classes.remove(SLOT);
    if (names.size() > 1
        && !(value instanceof Enum || value instanceof Iterable || value instanceof Map)
        && Comparison.supertypesOf(value.getClass())
            .noneMatch(it -> it.isAnnotationPresent(JsonTypeInfo.class))) {
      classes.put(SLOT, String.join(" ", names));
    }
    return classes.equals(trailer.classes()) || Trailer.isForeign(json)
        ? state
        : Bytes.wrap(new Trailer(classes, trailer.kept()).appendTo(Trailer.strip(json)));
  }

  /** Returns the loss if a state was read as a superclass of the class that was set. */
  public static Optional<Loss> findLoss(byte[] json, Object read) {
    List<String> names = List.of(Trailer.after(json).classes().getOrDefault(SLOT, "").split(" "));
    if (read == null || names.indexOf(read.getClass().getName()) < 1) {
      return Optional.empty();
    }
    String change =
        "the class %s arrives as %s; read it as that class, or name the subtypes with @JsonTypeInfo"
            .formatted(names.get(0), read.getClass().getName());
    return Optional.of(new Loss("", change, Loss.Weight.CHANGE));
  }
}
