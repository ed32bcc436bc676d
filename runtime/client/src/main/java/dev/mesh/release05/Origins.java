package dev.mesh.release05;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.json.Views;
import dev.mesh.json.merge.Part;
import dev.mesh.json.merge.PartMatcher;
import dev.mesh.json.merge.PartMatcher.Field;
import dev.mesh.json.merge.Reading;
import dev.mesh.json.roundtrip.Loss;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Finds the stored object behind each object of a next value. The first rule that fits decides:
 *
 * <ol>
 *   <li>It is the very object that was read.
 *   <li>It is the top object, or it has the same key in a map and the same class.
 *   <li>Its content is unchanged, and all stored objects with that content have the same fields.
 *   <li>It has the same property and the same class. This rule is always uncertain.
 * </ol>
 *
 * <p>{@link Moves} then checks each object that only its place has decided, or that has no origin.
 */
public final class Origins {
  /** The evidence that an object's place gives about the stored object in that place. */
  private enum Place {
    /** The place is inside an object whose content is unchanged. */
    UNCHANGED,
    KEY,
    PROPERTY,
    ELEMENT
  }

  private record Origin(Reading reading, Part part) {
    Views views() {
      return reading.viewsOf(part);
    }

    Optional<Origin> at(String field) {
      return Optional.ofNullable(part.fields.get(field)).map(it -> new Origin(reading, it));
    }

    Optional<Origin> atKey(String name) {
      return Optional.ofNullable(part.keys.get(name)).map(it -> new Origin(reading, it));
    }

    Origin at(int index) {
      return new Origin(reading, part.elements.get(index));
    }
  }

  private record Content(Class<?> kind, JsonNode json) {
    Content(Part part) {
      this(part.kind(), part.json);
    }
  }

  private final List<Field> fields = new ArrayList<>();
  private final IdentityHashMap<Object, Optional<Origin>> byIdentity = new IdentityHashMap<>();
  private final Map<Content, Deque<Origin>> byContent = new HashMap<>();
  private final Set<Content> ambiguous = new HashSet<>();
  private final Set<Part> taken = new HashSet<>();

  /** Those of the taken objects that live on for certain. */
  private final Set<Part> survivors = new HashSet<>();

  private final List<Moves.NewObject> newObjects = new ArrayList<>();
  private final List<String> possibleCopies;

  private Origins(
      Optional<Reading> present, List<Reading> handedOut, Part next, boolean isSameTop) {
    handedOut.forEach(this::addIdentities);
    present.stream().flatMap(Origins::allOf).forEach(this::addContent);
    next.withAllInside().forEach(it -> identical(it).ifPresent(same -> take(same, present)));
    Optional<Origin> top = present.filter(any -> isSameTop).map(it -> new Origin(it, it.top));
    survivors.addAll(taken);
    follow(next, survive(identical(next).or(() -> top)), false, true, "");
    Optional<Moves> moves = present.map(it -> new Moves(it, survivors, newObjects));
    moves.ifPresent(it -> fields.removeIf(field -> it.isMisplaced(field.owner())));
    possibleCopies = moves.map(Moves::doubts).orElse(List.of());
  }

  /** Serves as a {@link PartMatcher}. */
  public static PartMatcher.Match match(
      Optional<Reading> present, List<Reading> handedOut, Part next, boolean isSameTop) {
    Origins origins = new Origins(present, handedOut, next, isSameTop);
    return new PartMatcher.Match(origins.fields, origins.possibleCopies);
  }

  private static Stream<Origin> allOf(Reading reading) {
    return reading
        .top
        .withAllInside()
        .filter(it -> it.json.isContainerNode())
        .map(it -> new Origin(reading, it));
  }

  /** A later reading wins. An instance that is in two places of one reading says nothing. */
  private void addIdentities(Reading reading) {
    IdentityHashMap<Object, Optional<Origin>> own = new IdentityHashMap<>();
    allOf(reading)
        .filter(it -> it.part().value != null)
        .forEach(
            it -> own.merge(it.part().value, Optional.of(it), (one, other) -> Optional.empty()));
    byIdentity.putAll(own);
  }

  /** Takes an object, and its twin in the present reading if it is from an earlier one. */
  private void take(Origin origin, Optional<Reading> present) {
    if (taken.add(origin.part()) && !present.equals(Optional.of(origin.reading()))) {
      byContent.getOrDefault(new Content(origin.part()), new ArrayDeque<>()).stream()
          .filter(it ->
              !taken.contains(it.part()) && it.views().stored().equals(origin.views().stored()))
          .findFirst()
          .ifPresent(it -> taken.add(it.part()));
    }
  }

  private void addContent(Origin origin) {
    Content content = new Content(origin.part());
    Deque<Origin> same = byContent.computeIfAbsent(content, any -> new ArrayDeque<>());
    if (!same.isEmpty() && !same.peek().views().stored().equals(origin.views().stored())) {
      ambiguous.add(content);
    }
    same.add(origin);
  }

  private Optional<Origin> identical(Part next) {
    return byIdentity.getOrDefault(next.value, Optional.empty());
  }

  private void find(Part next, Optional<Origin> inPlace, Place place, String path) {
    Optional<Origin> same = inPlace.filter(it -> it.part().kind() == next.kind());
    Optional<Origin> unchanged = same.filter(it -> it.part().json.equals(next.json));
    // A writer that has got no objects cannot have moved any.
    boolean staysInPlace = place == Place.UNCHANGED || byIdentity.isEmpty() || isUnique(next);
    if (identical(next).isPresent()) {
      follow(next, identical(next), false, true, path);
    } else if (unchanged.isPresent() && staysInPlace) {
      follow(next, survive(unchanged), true, true, path);
    } else if (same.isPresent() && place == Place.KEY) {
      addNew(next, same, path);
      follow(next, same, false, true, path);
    } else {
      boolean isContainer = next.json.isArray() || next.kind() == Map.class;
      Optional<Origin> equal = isContainer && same.isPresent() ? Optional.empty() : takeEqual(next);
      if (equal.isEmpty()) {
        addNew(next, same, path);
      }
      follow(next, survive(equal).or(() -> same), equal.isPresent(), equal.isPresent(), path);
    }
  }

  private Optional<Origin> survive(Optional<Origin> origin) {
    origin.ifPresent(it -> survivors.add(it.part()));
    return origin;
  }

  private void addNew(Part next, Optional<Origin> inPlace, String path) {
    if (inPlace.isPresent() && byIdentity.isEmpty()) {
      survivors.add(inPlace.get().part());
    } else if (next.json.isObject()) {
      newObjects.add(
          new Moves.NewObject(
              next, inPlace.map(it -> new Moves.Stored(it.part(), it.views())), path));
    }
  }

  /** Returns whether the content of an object tells its unknown fields. */
  private boolean isUnique(Part next) {
    return !ambiguous.contains(new Content(next))
        && (next.json.isObject() || next.elements.stream().allMatch(this::isUnique));
  }

  private Optional<Origin> takeEqual(Part next) {
    Deque<Origin> equal = byContent.getOrDefault(new Content(next), new ArrayDeque<>());
    while (!equal.isEmpty() && taken.contains(equal.peek().part())) {
      equal.remove();
    }
    return isUnique(next) ? Optional.ofNullable(equal.poll()) : Optional.empty();
  }

  private void follow(
      Part next, Optional<Origin> origin, boolean isUnchanged, boolean isCertain, String path) {
    origin.ifPresent(it -> taken.add(it.part()));
    Place place =
        isUnchanged ? Place.UNCHANGED : next.kind() == Map.class ? Place.KEY : Place.PROPERTY;
    next.fields.forEach(
        (name, it) -> find(it, origin.flatMap(own -> own.at(name)), place, Loss.entry(path, name)));
    next.keys.forEach(
        (name, it) -> find(it, origin.flatMap(own -> own.atKey(name)), place, Loss.key(path)));
    for (int i = 0; i < next.elements.size(); i++) {
      if (next.elements.get(i).json.isContainerNode()) {
        Optional<Origin> inPlace =
            isUnchanged ? Optional.of(origin.orElseThrow().at(i)) : Optional.empty();
        find(
            next.elements.get(i),
            inPlace,
            isUnchanged ? Place.UNCHANGED : Place.ELEMENT,
            path + "[]");
      }
    }
    origin.ifPresent(it -> collect(next, it, isCertain, path));
  }

  private void collect(Part next, Origin origin, boolean isCertain, String path) {
    Views old = origin.views();
    if (next.json.isObject() && old.seen().isObject()) {
      old.unknown().stream()
          .filter(it -> !next.json.has(it))
          .forEach(it ->
              fields.add(
                  new Field(next, it, old.stored().get(it), Loss.entry(path, it), isCertain)));
    }
  }
}
