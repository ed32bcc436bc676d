package dev.mesh.json.merge;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.json.Views;
import dev.mesh.json.roundtrip.Loss;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;

/**
 * The rule of exact kinds: unknown fields stay with the top object, and with the very objects that
 * were read. If an object with such a field is gone, any new object may be its copy.
 *
 * <p>An instance serves one run, because the removal and the copy may be in different writes.
 */
public final class IdentityMatcher implements PartMatcher {
  /** A state may be read several times, so its unknown fields are counted by their content. */
  private record Unknown(String name, JsonNode value) {}

  private Optional<Reading> first = Optional.empty();
  private boolean hasNewObject;

  @Override
  public Match match(
      Optional<Reading> present, List<Reading> handedOut, Part next, boolean isSameTop) {
    first = first.or(() -> present);
    IdentityHashMap<Object, Optional<Views>> read = identitiesIn(handedOut);
    Optional<Views> top = present.filter(any -> isSameTop).map(it -> it.viewsOf(it.top));
    List<Field> fields = new ArrayList<>();
    Set<Views> origins = Collections.newSetFromMap(new IdentityHashMap<>());
    forEachObject(
        next,
        "",
        (part, path) -> {
          boolean isTop = path.isEmpty() && isSameTop;
          Optional<Views> origin = read.getOrDefault(part.value, isTop ? top : Optional.empty());
          hasNewObject |= origin.isEmpty() && !isTop && part.kind() != Map.class;
          origin.ifPresent(origins::add);
          origin.ifPresent(it -> fields.addAll(fieldsOf(it, part, path)));
        });
    return new Match(fields, hasNewObject ? lostBeside(origins) : List.of());
  }

  @Override
  public void forget() {
    first = Optional.empty();
    hasNewObject = false;
  }

  @Override
  public String remedy() {
    return "change the objects that you have read in place";
  }

  /** An instance that stands for different JSON in one reading has no origin. */
  private static IdentityHashMap<Object, Optional<Views>> identitiesIn(List<Reading> readings) {
    IdentityHashMap<Object, Optional<Views>> all = new IdentityHashMap<>();
    for (Reading reading : readings) {
      IdentityHashMap<Object, Optional<Views>> own = new IdentityHashMap<>();
      reading
          .top
          .withAllInside()
          .filter(it -> it.value != null && it.json.isObject())
          .forEach(it ->
              own.merge(
                  it.value,
                  Optional.ofNullable(reading.viewsOf(it)),
                  (one, other) -> one.equals(other) ? one : Optional.empty()));
      all.putAll(own);
    }
    return all;
  }

  private static List<Field> fieldsOf(Views origin, Part owner, String path) {
    return origin.unknown().stream()
        .filter(it -> origin.seen().isObject() && !owner.json.has(it))
        .map(it -> new Field(owner, it, origin.stored().get(it), Loss.entry(path, it), true))
        .toList();
  }

  /** Returns the paths of the unknown fields of the run's first state that no origin has. */
  private List<String> lostBeside(Set<Views> origins) {
    Map<Unknown, Integer> kept = new HashMap<>();
    for (Views origin : origins) {
      origin
          .lost()
          .forEach(it -> kept.merge(new Unknown(it, origin.stored().get(it)), 1, Integer::sum));
    }
    List<String> paths = new ArrayList<>();
    first.ifPresent(reading ->
        forEachObject(
            reading.top,
            "",
            (part, path) -> {
              Views own = reading.viewsOf(part);
              for (String name : own == null ? List.<String>of() : own.lost()) {
                if (kept.merge(new Unknown(name, own.stored().get(name)), -1, Integer::sum) < 0) {
                  paths.add(Loss.entry(path, name));
                }
              }
            }));
    return paths;
  }

  private static void forEachObject(Part part, String path, BiConsumer<Part, String> action) {
    if (part.json.isObject()) {
      action.accept(part, path);
    }
    part.fields.forEach((name, it) -> forEachObject(it, Loss.entry(path, name), action));
    part.keys.values().forEach(it -> forEachObject(it, Loss.key(path), action));
    part.elements.forEach(it -> forEachObject(it, path + "[]", action));
  }
}
