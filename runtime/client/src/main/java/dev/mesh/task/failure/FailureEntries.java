package dev.mesh.task.failure;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.json.JsonValues;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.History;
import java.lang.System.Logger.Level;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * The entries of failures in a history. Thread-safe.
 *
 * <p>An entry is JSON. It begins with {@code message}, which previews show, and {@code type}. The
 * exception is in {@code data}, as {@link ValueWriter} writes it and {@link ValueReader} reads it.
 * An entry of 0.3 has {@code java} instead, for {@link ExceptionCopies}. An entry that is written
 * at feature level 1 has both, because the mesh may still go back to 0.3.
 */
public final class FailureEntries {
  private static final System.Logger LOG = System.getLogger(FailureEntries.class.getName());
  private static final int MAX_NAMED_LACKS = 10;

  /** Keeps a worker of 0.3 from finding the class, which it would create from the message alone. */
  private static final String NEEDS_DATA = " (stored by 0.4 or later)";

  private static final ClassValue<AtomicBoolean> HAS_WARNED =
      new ClassValue<>() {
        @Override
        protected AtomicBoolean computeValue(Class<?> type) {
          return new AtomicBoolean();
        }
      };

  /** An entry, with all that it lacks of the original. */
  record Copy(Bytes entry, List<String> lacks) {}

  private FailureEntries() {}

  /**
   * Returns the entry of a failure, with at most {@link History#MAX_VALUE_BYTES}. Warns once for
   * each class whose entry lacks something.
   *
   * @param shorten bounds the message that previews show
   */
  public static Bytes write(Throwable failure, UnaryOperator<String> shorten) {
    return write(failure, shorten, false);
  }

  /**
   * Does the same for a mesh of any level.
   *
   * @param isAtLevel1 whether a worker of 0.3 must be able to go on from the entry
   */
  public static Bytes write(Throwable failure, UnaryOperator<String> shorten, boolean isAtLevel1) {
    return write(failure, shorten, isAtLevel1, any -> {});
  }

  /** Does the same, and each time names the class of an incomplete entry to its caller. */
  public static Bytes write(
      Throwable failure,
      UnaryOperator<String> shorten,
      boolean isAtLevel1,
      Consumer<String> incomplete) {
    String message = failure.getMessage();
    Copy copy = copy(failure, message == null ? null : shorten.apply(message), isAtLevel1);
    warnOnce(failure.getClass(), copy.lacks());
    if (!copy.lacks().isEmpty()) {
      incomplete.accept(failure.getClass().getSimpleName());
    }
    return copy.entry();
  }

  /**
   * Returns the entry of an exact run, which also has the {@link ClientParts}. Warns of nothing.
   */
  public static Bytes writeExact(Throwable failure, UnaryOperator<String> shorten, int level) {
    String message = failure.getMessage();
    return copy(
            failure, message == null ? null : shorten.apply(message), false, ClientParts.at(level))
        .entry();
  }

  static Copy copy(Throwable failure, String message, boolean isAtLevel1) {
    return copy(failure, message, isAtLevel1, List.of());
  }

  /** Leaves out the largest fields until the entry fits. */
  private static Copy copy(
      Throwable failure, String message, boolean isAtLevel1, List<ClientParts> parts) {
    String type = StoredNames.of(failure.getClass());
    ObjectNode head =
        JsonNodeFactory.instance.objectNode().put("message", message).put("type", type);
    if (isAtLevel1) {
      Release03FailureWriter.copyOf(failure).ifPresent(it -> head.put("java", it));
    }
    String why = "it has more than %d bytes".formatted(History.MAX_VALUE_BYTES);
    for (int maxFieldBytes = History.MAX_VALUE_BYTES; maxFieldBytes > 0; maxFieldBytes /= 2) {
      ValueWriter writer = new ValueWriter(maxFieldBytes, parts);
      JsonNode data = writer.write(failure);
      String mark = isAtLevel1 || isInMessage(failure.getClass(), message, data) ? "" : NEEDS_DATA;
      Bytes entry = JsonValues.write(head.deepCopy().put("type", type + mark).set("data", data));
      if (entry.length() <= History.MAX_VALUE_BYTES) {
        try {
          ValueReader.read(data, writer.classes());
          return new Copy(entry, writer.lacks());
        } catch (UnreadableFailure e) {
          why = writer.lacks().isEmpty() ? e.getMessage() : writer.lacks().get(0);
          break;
        }
      }
    }
    return new Copy(JsonValues.write(head), onlyMessage(why));
  }

  /** Returns whether a worker of 0.3 gets all of an exception from its message. */
  private static boolean isInMessage(Class<?> type, String message, JsonNode data) {
    return ExceptionFields.isOfJdk(type)
        && ExceptionCopies.create(type, message)
            .filter(
                it -> new ValueWriter(History.MAX_VALUE_BYTES, List.of()).write(it).equals(data))
            .isPresent();
  }

  /**
   * Rebuilds the failure of an entry. Call this on the handler's thread, whose frames know the
   * classes that {@code loader} does not.
   *
   * @throws UnreadableFailure if this code cannot hold all that the entry has
   */
  public static Throwable read(Bytes entry, ClassLoader loader) {
    ClassFinder classes = ClassFinder.startingWith(loader);
    JsonNode json = parse(entry);
    if (json.has("data")) {
      return ValueReader.read(json.get("data"), classes);
    }
    return Optional.ofNullable(json.path("java").textValue())
        .flatMap(it -> ExceptionCopies.read(it, classes))
        .orElseGet(() -> fromMessage(json, classes));
  }

  /**
   * Rebuilds the failure that the worker of another task has written. No library passes on the form
   * of 0.3, so a serialized copy is never read here.
   *
   * @param isOfSameTeam false refuses each class that would run deserialization code of its own
   * @throws UnreadableFailure as {@link #read} does
   */
  public static Throwable readOfChild(Bytes entry, ClassLoader loader, boolean isOfSameTeam) {
    ClassFinder all = ClassFinder.startingWith(loader);
    ClassFinder classes =
        name -> {
          Class<?> type = all.find(name);
          if (!isOfSameTeam
              && Throwable.class.isAssignableFrom(type)
              && ExceptionFields.hasReadingCode(type)) {
            throw new UnreadableFailure("%s has its own deserialization".formatted(name));
          }
          return type;
        };
    JsonNode json = parse(entry);
    if (json.has("data")) {
      return ValueReader.read(json.get("data"), classes);
    } else if (json.has("java")) {
      throw new UnreadableFailure("it is a serialized object");
    }
    return fromMessage(json, classes);
  }

  private static JsonNode parse(Bytes entry) {
    try {
      return JsonValues.read(entry, JsonNode.class);
    } catch (IllegalArgumentException e) {
      throw new UnreadableFailure(e.getMessage(), e);
    }
  }

  /** Reads an entry from which no run has ever got more than the message. */
  private static Throwable fromMessage(JsonNode json, ClassFinder classes) {
    Class<?> type = classes.find(json.path("type").asText());
    Throwable failure =
        ExceptionCopies.create(type, json.path("message").textValue())
            .orElseThrow(() ->
                new UnreadableFailure(
                    "only the message is stored, and %s has no constructor that takes it"
                        .formatted(type.getName())));
    warnOnce(type, onlyMessage("its entry has no usable copy"));
    return failure;
  }

  private static List<String> onlyMessage(String why) {
    return List.of("only its message is stored, because " + why);
  }

  private static void warnOnce(Class<?> type, List<String> lacks) {
    if (!lacks.isEmpty() && !HAS_WARNED.get(type).getAndSet(true)) {
      LOG.log(
          Level.WARNING,
          "Later runs of a handler get a %s that differs from the one that a step has thrown: %s. Do not branch on these parts, or keep them in fields with plain values."
              .formatted(
                  type.getName(),
                  lacks.stream()
                      .distinct()
                      .limit(MAX_NAMED_LACKS)
                      .collect(Collectors.joining("; "))));
    }
  }
}
