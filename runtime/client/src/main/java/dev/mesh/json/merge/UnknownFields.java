package dev.mesh.json.merge;

import dev.mesh.json.MeshJson;
import dev.mesh.json.merge.PartMatcher.Field;
import dev.mesh.json.modules.ProcessCompat;
import dev.mesh.json.modules.Trailer;
import dev.mesh.json.modules.Trees;
import dev.mesh.json.modules.ValueLog;
import dev.mesh.json.roundtrip.InferredTypes;
import dev.mesh.json.roundtrip.Loss;
import dev.mesh.json.roundtrip.ReadValue;
import dev.mesh.json.roundtrip.WrittenValue;
import dev.mesh.protocols.Bytes;
import java.io.IOException;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Keeps the stored fields that a type does not know, when old code writes the next value over that
 * of newer code. A {@link PartMatcher} says which object gets them. An instance serves one run, and
 * is thread-safe.
 */
public final class UnknownFields {
  /**
   * The next state of a key.
   *
   * @param doubts the places where only newer code knows which object has which fields
   * @param kept the names of the unknown fields that stay, and have a value
   */
  public record Next(Bytes bytes, List<Loss> losses, List<Loss> doubts, List<String> kept) {}

  /** Beyond this, a run knows the objects of its first and its latest readings. */
  private static final int MAX_READINGS = 16;

  private static final Loss OTHER_LANGUAGE =
      new Loss(
          "",
          "the types that another language's library has added would be lost; change this state in one language only",
          Loss.Weight.CHANGE);

  private final PartMatcher matcher;
  private final List<Reading> handedOut = new ArrayList<>();

  /** The value that the handler has last read or set, and its bytes. */
  private Optional<Reading> latest = Optional.empty();

  private byte[] latestJson = new byte[0];

  public UnknownFields(PartMatcher matcher) {
    this.matcher = matcher;
  }

  /** Writes the next value of an entry of the shared memory. */
  public synchronized <T> byte[] writeOver(byte[] stored, Class<T> type, T next) {
    byte[] plain = MeshJson.write(next);
    if (ProcessCompat.isRelease04()) {
      return plain;
    }
    Merged merged = merge(stored, type, next, type, plain);
    if (!merged.names().isEmpty()) {
      ValueLog.log(
          "an update of the memory keeps the fields %s, which %s does not know; to erase them, use put or compareAndSet"
              .formatted(merged.names(), type.getSimpleName()));
    }
    return merged.json();
  }

  /** Notes the objects of a state, before the handler can change them. */
  public synchronized void remember(byte[] stored, Object value, Type type) {
    latestJson = stored.clone();
    latest = Reading.of(stored, value, type);
    latest.ifPresent(handedOut::add);
    if (handedOut.size() > MAX_READINGS) {
      handedOut.remove(1);
    }
  }

  /** Forgets all objects, because the state was removed. */
  public synchronized void forget() {
    matcher.forget();
    handedOut.clear();
    latest = Optional.empty();
    latestJson = new byte[0];
  }

  /**
   * Writes the next state of a key.
   *
   * @param readAs the type as which the handler has read the stored state, if it has
   * @param declared the type of the next state, if that is known
   * @param classes {@code LOST} if the mesh's level allows no additions, so the fields are a loss
   */
  public synchronized Next writeOver(
      byte[] stored,
      Optional<Type> readAs,
      Object next,
      Optional<Type> declared,
      WrittenValue.Classes classes) {
    boolean mayKeep = classes != WrittenValue.Classes.LOST;
    WrittenValue plain = WrittenValue.of(next, declared, classes);
    List<Loss> losses = new ArrayList<>(plain.loss().stream().toList());
    if (stored.length == 0) {
      return new Next(plain.bytes(), losses, List.of(), List.of());
    }
    Type type =
        declared.orElseGet(
            () -> InferredTypes.withSiblings(InferredTypes.of(next, true).orElse(next.getClass())));
    byte[] json = plain.bytes().toArray();
    Merged merged = merge(stored, readAs.orElse(type), next, type, json);
    List<Loss> doubts = new ArrayList<>(merged.doubts());
    for (Field field : merged.fields()) {
      if (!mayKeep && !Trees.isUnset(field.value())) {
        losses.add(
            lossAt(
                field.path(),
                "the field would be erased, because this code does not know it",
                "upgrade all peers to 0.5"));
      } else if (!field.isCertain() && !Trees.isUnset(field.value())) {
        doubts.add(
            lossAt(
                field.path(),
                "this code does not know the field, which may not belong to the new object there",
                "change the object in place"));
      }
    }
    byte[] bytes =
        mayKeep && !merged.fields().isEmpty() ? withTrailer(stored, json, merged, type) : json;
    if (Trailer.isForeign(stored) && isJson(stored)) {
      if (Trailer.after(json).classes().isEmpty() && isSameJson(stored, bytes)) {
        bytes = stored.clone();
      } else {
        losses.add(OTHER_LANGUAGE);
      }
    }
    if (!merged.fields().isEmpty()) {
      remember(bytes, next, type);
    }
    return new Next(
        Bytes.wrap(bytes),
        losses.stream().distinct().toList(),
        doubts.stream().distinct().toList(),
        mayKeep ? merged.names() : List.of());
  }

  private static boolean isJson(byte[] bytes) {
    return isSameJson(bytes, bytes);
  }

  private static boolean isSameJson(byte[] one, byte[] other) {
    try {
      return Trees.read(one).equals(Trees.read(other));
    } catch (IOException noJson) {
      return false;
    }
  }

  private static Loss lossAt(String path, String change, String remedy) {
    return new Loss(
        path, "%s; deploy the newer code, or %s".formatted(change, remedy), Loss.Weight.CHANGE);
  }

  /** Names the kept fields. They also keep their classes, unless that changes a known field. */
  private static byte[] withTrailer(byte[] stored, byte[] plain, Merged merged, Type type) {
    Set<String> names = merged.fields().stream().map(Field::name).collect(Collectors.toSet());
    Map<String, String> own = Trailer.after(plain).classes();
    Map<String, String> all = new HashMap<>(Trailer.after(stored).classes());
    all.putAll(own);
    byte[] whole = new Trailer(all, names).appendTo(merged.json());
    return all.equals(own) || ReadValue.isSame(whole, plain, type)
        ? whole
        : new Trailer(own, names).appendTo(merged.json());
  }

  private static boolean isOtherSubtype(Object old, Object next) {
    return old != null
        && next != null
        && old.getClass() != next.getClass()
        && !(next instanceof Collection || next instanceof Map);
  }

  private record Merged(Bytes bytes, List<Field> fields, List<Loss> doubts) {
    byte[] json() {
      return bytes.toArray();
    }

    List<String> names() {
      return fields.stream()
          .filter(it -> !Trees.isUnset(it.value()))
          .map(Field::name)
          .distinct()
          .toList();
    }
  }

  private Merged merge(byte[] stored, Type readAs, Object next, Type type, byte[] plain) {
    try {
      Optional<Reading> present =
          Arrays.equals(stored, latestJson)
              ? latest
              : Reading.of(stored, MeshJson.read(stored, readAs), readAs);
      if (present.isEmpty() && handedOut.isEmpty()) {
        return new Merged(Bytes.wrap(plain), List.of(), List.of());
      }
      boolean isSameTop =
          present.filter(it -> readAs.equals(type) && isOtherSubtype(it.top.value, next)).isEmpty();
      Part top = new Part(next, Trees.read(plain));
      PartMatcher.Match match = matcher.match(present, handedOut, top, isSameTop);
      List<Field> kept = add(match.fields(), top, type);
      byte[] json = kept.isEmpty() ? plain : Trees.MAPPER.writeValueAsBytes(top.toJson());
      return new Merged(Bytes.wrap(json), kept, doubtsOf(present, match));
    } catch (IOException | IllegalArgumentException isOtherType) {
      return new Merged(Bytes.wrap(plain), List.of(), List.of());
    }
  }

  private List<Loss> doubtsOf(Optional<Reading> present, PartMatcher.Match match) {
    List<Loss> doubts = new ArrayList<>();
    for (String path : present.map(it -> it.collapsed).orElse(List.of())) {
      doubts.add(
          lossAt(
              path,
              "of two elements or keys that differ only in fields that this code does not know, one would be lost",
              "use a list"));
    }
    for (String path : match.possibleCopies()) {
      doubts.add(
          lossAt(
              path,
              "a changed copy may lose the fields that this code does not know, or get those of another object",
              matcher.remedy()));
    }
    return doubts;
  }

  /** Adds and returns the fields that do not change what the type reads, as an alias would. */
  private static List<Field> add(List<Field> fields, Part top, Type type) throws IOException {
    byte[] without = Trees.MAPPER.writeValueAsBytes(top.json);
    if (fields.isEmpty() || tryToAdd(fields, top, without, type)) {
      return fields;
    }
    Map<List<Object>, List<Field>> byName = new LinkedHashMap<>();
    fields.forEach(it ->
        byName
            .computeIfAbsent(List.of(it.owner().kind(), it.name()), any -> new ArrayList<>())
            .add(it));
    List<Field> kept = new ArrayList<>();
    for (List<Field> named : byName.values()) {
      if (tryToAdd(named, top, without, type)) {
        kept.addAll(named);
      }
    }
    return kept;
  }

  private static boolean tryToAdd(List<Field> fields, Part top, byte[] without, Type type)
      throws IOException {
    fields.forEach(Field::add);
    boolean isSame = ReadValue.isSame(Trees.MAPPER.writeValueAsBytes(top.toJson()), without, type);
    if (!isSame) {
      fields.forEach(Field::remove);
    }
    return isSame;
  }
}
