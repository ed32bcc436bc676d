package dev.mesh.json.roundtrip;

import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.exc.MismatchedInputException;
import com.fasterxml.jackson.databind.type.TypeFactory;
import dev.mesh.json.MeshJson;
import dev.mesh.json.ProcessMapper;
import dev.mesh.json.modules.AnyCaseMap;
import dev.mesh.json.modules.FineTimestamps;
import dev.mesh.json.modules.ProcessCompat;
import dev.mesh.json.modules.Trailer;
import dev.mesh.json.modules.ValueLog;
import dev.mesh.protocols.Bytes;
import java.lang.reflect.Type;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * The bytes of a value that is about to be stored, and what it would lose on its way. Every
 * payload, result, signal, reply, checkpoint and state takes this path: it is written by its type,
 * read back, and compared with the original.
 */
public record WrittenValue(Bytes bytes, Optional<Loss> loss) {
  /** These need no check as their own type. */
  private static final Set<Type> EXACT =
      Set.of(String.class, Integer.class, Long.class, Boolean.class);

  /** Says what becomes of the classes in the slots of the type {@code Object}. */
  public enum Classes {
    /** The place or the mesh's level allows no {@link Trailer}. */
    LOST,
    /** They are lost, as a program written for 0.4 expects, but a strict kind would keep them. */
    NEED_STRICT,
    KEPT,
    /**
     * They are kept, and so are an {@link AnyCaseMap} and {@link FineTimestamps}. No sender repeats
     * such a value, so its bytes may differ from those of 0.6.
     */
    DETAILED;

    /** Returns the rule for a payload, a result, a signal, a reply or a state. */
    public static Classes ofKind(boolean isStrict) {
      return isStrict ? KEPT : NEED_STRICT;
    }
  }

  /** Returns bytes that travel as they are. */
  public static WrittenValue raw(byte[] bytes) {
    return new WrittenValue(Bytes.wrap(bytes.clone()), Optional.empty());
  }

  /** Returns a payload for a mesh whose level allows no {@link Trailer}. */
  public static WrittenValue withoutTrailer(Bytes payload) {
    byte[] json = payload.toArray();
    Optional<Loss> loss =
        Trailer.after(json).classes().keySet().stream()
            .findFirst()
            .map(it ->
                new Loss(
                    Loss.entry("", it),
                    "a value would lose its class; declare that class, or upgrade all peers to 0.5",
                    Loss.Weight.CHANGE));
    return new WrittenValue(Bytes.wrap(Trailer.strip(json)), loss);
  }

  /**
   * Writes a value as JSON.
   *
   * @param declared the type that readers use; if it is empty, see {@link InferredTypes}
   * @throws IllegalArgumentException if the mapper cannot write the value
   */
  public static WrittenValue of(Object value, Optional<Type> declared, Classes classes) {
    Optional<Type> known = declared.or(() -> InferredTypes.of(value, classes != Classes.LOST));
    if (value == null || known.isEmpty()) {
      return new WrittenValue(Bytes.wrap(MeshJson.write(value)), Optional.empty());
    }
    Type type = known.get();
    byte[] json = ProcessMapper.write(value, type);
    if (type == value.getClass() && EXACT.contains(type)) {
      return new WrittenValue(Bytes.wrap(json), Optional.empty());
    }
    Comparison plain;
    try {
      plain = Comparison.of(value, ProcessMapper.readUnchecked(json, type));
    } catch (Exception | LinkageError e) {
      // Without a declared type, the readers may have a better one.
      return new WrittenValue(Bytes.wrap(json), declared.map(any -> unreadable(e)));
    }
    Optional<WrittenValue> detailed =
        classes == Classes.DETAILED && !plain.lostDetails().isEmpty()
            ? withDetails(plain, value, type)
            : Optional.empty();
    if (detailed.isPresent()) {
      return detailed.get();
    } else if (classes == Classes.KEPT || classes == Classes.DETAILED) {
      logLostLookup(plain, type);
    }
    WrittenValue written = new WrittenValue(Bytes.wrap(json), plain.loss());
    if (classes == Classes.LOST || plain.lostClasses().isEmpty()) {
      return written;
    }
    WrittenValue whole = written.with(new Trailer(plain.lostClasses(), Set.of()), value, type);
    return classes != Classes.NEED_STRICT || !whole.hasClasses()
        ? whole
        : new WrittenValue(written.bytes, written.loss.map(WrittenValue::advisingStrict));
  }

  /** Writes a value again with all notes; empty unless it then arrives as it was. */
  private static Optional<WrittenValue> withDetails(Comparison plain, Object value, Type type) {
    Map<String, String> notes = new TreeMap<>(plain.lostDetails());
    notes.putAll(plain.lostClasses());
    try {
      byte[] json = ProcessMapper.write(value, type, new Trailer(notes, Set.of()));
      Comparison rest = Comparison.of(value, ProcessMapper.readUnchecked(json, type));
      if (!isWhole(rest.loss()) || rest.gainsLookup()) {
        return Optional.empty();
      }
      logLostLookup(rest, type);
      return Optional.of(new WrittenValue(Bytes.wrap(json), rest.loss()));
    } catch (Exception slotHasTwoClasses) {
      return Optional.empty();
    }
  }

  private static boolean isWhole(Optional<Loss> loss) {
    return loss.filter(it -> it.weight() != Loss.Weight.ORDER).isEmpty();
  }

  /** Tells only the log, because a reader that spells the keys as they are loses nothing. */
  private static void logLostLookup(Comparison comparison, Type type) {
    if (comparison.lostDetails().containsValue(AnyCaseMap.NOTE)) {
      ValueLog.log(
          "a map in a value of the type %s ignores the case of its keys, but its copy does not; use a record, or copy the map and spell its keys exactly"
              .formatted(TypeFactory.rawClass(type).getSimpleName()));
    }
  }

  private static Loss advisingStrict(Loss loss) {
    String change = loss.change().split(";", 2)[0];
    return new Loss(
        loss.path(), change + "; declare that class, or make the kind strict()", loss.weight());
  }

  /** Returns whether a reader of the JSON alone would get another value. */
  public boolean hasClasses() {
    return !Trailer.after(bytes.toArray()).classes().isEmpty();
  }

  /** Adds a trailer if the value then arrives as it was. */
  private WrittenValue with(Trailer trailer, Object value, Type type) {
    byte[] json = trailer.appendTo(bytes.toArray());
    try {
      Optional<Loss> rest = Comparison.of(value, ProcessMapper.readUnchecked(json, type)).loss();
      return new WrittenValue(isWhole(rest) ? Bytes.wrap(json) : bytes, rest);
    } catch (Exception slotHasTwoClasses) {
      return this;
    }
  }

  /** Leaves out the mapper's message, which may quote the value. */
  private static Loss unreadable(Throwable failure) {
    String path = "";
    if (failure instanceof JsonMappingException mapping) {
      for (JsonMappingException.Reference part : mapping.getPath()) {
        path = Loss.entry(path, part.getFieldName());
      }
    }
    boolean isSealed =
        failure instanceof MismatchedInputException it
            && it.getTargetType() != null
            && it.getTargetType().isSealed();
    String remedy =
        isSealed
            ? "give the subtypes different fields, or name them with @JsonTypeInfo"
            : "use a record, or add @JsonCreator or @JsonTypeInfo, or mark a computed getter with @JsonIgnore";
    return new Loss(path, "its JSON cannot be read as its type; " + remedy, Loss.Weight.CHANGE);
  }

  /**
   * Returns the bytes, after a warning if the value has a loss.
   *
   * @param place what the value is, like "the result of step 'quote'"
   * @throws IllegalArgumentException if the loss is too heavy. Its message follows "the mesh"
   */
  public Bytes accept(String place, boolean isStrict, Consumer<String> warn) {
    if (loss.isPresent()) {
      Loss.Weight weight = loss.get().weight();
      if (weight == Loss.Weight.OTHER_SUBTYPE || (isStrict && weight == Loss.Weight.CHANGE)) {
        throw new IllegalArgumentException(loss.get().describe(place));
      }
      if (isStrict || !ProcessCompat.isRelease04()) {
        warn.accept("the mesh " + loss.get().describe(place));
      }
    }
    return bytes;
  }
}
