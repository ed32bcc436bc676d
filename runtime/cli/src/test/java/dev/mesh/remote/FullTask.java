package dev.mesh.remote;

import dev.mesh.protocols.Bytes;
import dev.mesh.task.Task;
import dev.mesh.task.json.NewTask;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Fills every component of a {@link Task}, at any depth, so that a new one is tested without a
 * change here. Only a component with a rule of its own needs a case in {@link #text}.
 */
final class FullTask {
  static final List<String> PREDECESSORS = List.of("after-0", "after-1");

  /** The names of the components that hold one value. */
  final List<String> leaves = new ArrayList<>();

  final Task task;
  private final Set<String> empty;
  private final String changed;

  /** Each task has its own key and further limit, so that no task waits for another one. */
  private final String key;

  /**
   * @param empty the components that stay empty
   * @param changed the component that gets another value than usual
   */
  FullTask(String id, Set<String> empty, String changed) {
    this.empty = empty;
    this.changed = changed;
    this.key = id.replaceAll("\\W", "-");
    this.task = ((Task) fill("task", Task.class)).id(id);
  }

  private Object fill(String name, Type type) {
    if (type instanceof ParameterizedType it) {
      Optional<Object> value =
          empty.contains(name) || name.equals(NewTask.AGAIN) // no stored task has that
              ? Optional.empty()
              : Optional.of(fill(name, it.getActualTypeArguments()[0]));
      if (it.getRawType() == Map.class) {
        return value.map(text -> Map.of("name", text)).orElse(Map.of());
      }
      return it.getRawType() == Optional.class ? value : value.stream().toList();
    }
    Class<?> raw = (Class<?>) type;
    // Both limits and the turns have a component "key", and the keys must differ.
    String prefix = name.startsWith("limit") ? name + "." : "";
    return raw.isRecord() ? create(raw, prefix) : leaf(name, raw, name.equals(changed) ? 1 : 0);
  }

  private Object create(Class<?> record, String prefix) {
    RecordComponent[] parts = record.getRecordComponents();
    try {
      return record
          .getConstructor(Stream.of(parts).map(RecordComponent::getType).toArray(Class<?>[]::new))
          .newInstance(
              Stream.of(parts)
                  .map(it -> fill(prefix + it.getName(), it.getGenericType()))
                  .toArray());
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("give the components of " + record + " valid values", e);
    }
  }

  private Object leaf(String name, Class<?> type, int step) {
    leaves.add(name);
    if (type == String.class) {
      return text(name, step);
    } else if (type == int.class || type == Integer.class) {
      return (name.equals("of") ? 5 : 4) + step;
    } else if (type == long.class || type == Long.class) {
      return 4L + step;
    } else if (type == boolean.class || type == Boolean.class) {
      return step == 0;
    } else if (type == Duration.class) {
      return Duration.ofMinutes(name.length() + step);
    } else if (type == Instant.class) {
      return Instant.parse(
              name.equals("notBefore") ? "2020-01-01T00:00:00Z" : "2200-01-01T00:00:00Z")
          .plusSeconds(step);
    } else if (type == Bytes.class) {
      return Bytes.wrap(new byte[] {-1, 0, (byte) step});
    } else if (type == URI.class) {
      return URI.create(RemoteFixture.url() + "/" + name + step);
    } else if (type.isEnum()) {
      return type.getEnumConstants()[(1 + step) % type.getEnumConstants().length];
    }
    throw new AssertionError("choose a value for the %s of type %s".formatted(name, type));
  }

  private String text(String name, int step) {
    return switch (name) {
      case "traceparent" -> "00-" + "1".repeat(32) + "-" + "2".repeat(15) + step + "-01";
      case "tracestate" -> "a=" + step;
      case "limits.key" -> key + "-limit-" + step;
      case "key" -> key + "-" + step;
      default -> name + "-" + step;
    };
  }
}
