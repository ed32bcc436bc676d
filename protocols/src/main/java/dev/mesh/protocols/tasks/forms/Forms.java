package dev.mesh.protocols.tasks.forms;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import java.lang.reflect.AccessibleObject;
import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Finds the binary form of a type. The first of these rules applies:
 *
 * <ol>
 *   <li>A type has the form that was given to {@link #with}. Numbers, flags, texts and bytes have
 *       those of {@link BinaryWriter}.
 *   <li>A type with the methods {@code writeTo} and {@code readFrom} has its own form.
 *   <li>An enum is the position of its constant.
 *   <li>An {@code Optional} is a flag and its item. A list, a set or a map is a count and its
 *       items, and keeps their order.
 *   <li>A record is its components, in their order.
 * </ol>
 *
 * <p>Not thread-safe, but the returned forms are.
 */
public final class Forms {
  private final Map<Class<?>, Form<?>> given = new LinkedHashMap<>();

  public Forms() {
    with(boolean.class, (it, out) -> out.flag(it), BinaryReader::flag);
    with(int.class, (it, out) -> out.i32(it), BinaryReader::i32);
    with(long.class, (it, out) -> out.i64(it), BinaryReader::i64);
    with(
        double.class,
        (it, out) -> out.i64(Double.doubleToLongBits(it)),
        in -> Double.longBitsToDouble(in.i64()));
    with(String.class, (it, out) -> out.text(it), BinaryReader::text);
    with(Bytes.class, (it, out) -> out.bytes(it), BinaryReader::bytes);
  }

  /** Gives a type an irregular form, in all forms that are found from now on. */
  public <T> Forms with(
      Class<T> type, BiConsumer<T, BinaryWriter> writer, Function<BinaryReader, T> reader) {
    given.put(type, new Form<>(writer, reader));
    return this;
  }

  /**
   * Returns the form of a type.
   *
   * @throws IllegalArgumentException if no rule applies to the type or to one of its parts
   */
  public <T> Form<T> of(Class<T> type) {
    return typed(find(type));
  }

  @SuppressWarnings("unchecked") // each form is used only for the type that it was found for
  private static <T> Form<T> typed(Form<?> form) {
    return (Form<T>) form;
  }

  private Form<?> find(Type type) {
    if (type instanceof ParameterizedType it) {
      return ofContainer(it);
    } else if (type instanceof Class<?> it) {
      Optional<Form<?>> known = Optional.<Form<?>>ofNullable(given.get(it)).or(() -> ownForm(it));
      if (known.isPresent()) {
        return known.get();
      } else if (it.isEnum()) {
        return ofEnum(it.getEnumConstants());
      } else if (it.isRecord()) {
        return ofRecord(it);
      }
    }
    throw new IllegalArgumentException(type + " has no binary form");
  }

  private static Optional<Form<?>> ownForm(Class<?> type) {
    Optional<Method> writer = method(type, "writeTo", BinaryWriter.class);
    Optional<Method> reader = method(type, "readFrom", BinaryReader.class);
    if (writer.isPresent() != reader.isPresent()) {
      throw new IllegalArgumentException(type + " needs both writeTo and readFrom");
    }
    return writer.map(write ->
        new Form<Object>(
            (it, out) -> call(() -> write.invoke(it, out)),
            in -> call(() -> reader.orElseThrow().invoke(null, in))));
  }

  private static Optional<Method> method(Class<?> type, String name, Class<?> parameter) {
    try {
      Method method = type.getDeclaredMethod(name, parameter);
      method.setAccessible(true);
      return Optional.of(method);
    } catch (NoSuchMethodException none) {
      return Optional.empty();
    }
  }

  @SuppressWarnings("unchecked") // the constants are of one enum
  private static <E extends Enum<E>> Form<E> ofEnum(Object[] constants) {
    E[] all = (E[]) constants;
    return new Form<>((it, out) -> out.constant(it), in -> in.constant(all));
  }

  private Form<?> ofContainer(ParameterizedType type) {
    Type raw = type.getRawType();
    Form<Object> item = typed(find(type.getActualTypeArguments()[0]));
    if (raw.equals(Optional.class)) {
      return new Form<Optional<Object>>(
          (it, out) -> out.optional(it, item.writer()), in -> in.optional(item.reader()));
    } else if (raw.equals(List.class)) {
      return new Form<List<Object>>(
          (it, out) -> out.list(it, item.writer()), in -> in.list(item.reader()));
    } else if (raw.equals(Set.class)) {
      return new Form<Set<Object>>(
          (it, out) -> out.list(it, item.writer()),
          in -> new LinkedHashSet<>(in.list(item.reader())));
    } else if (raw.equals(Map.class)) {
      return ofMap(item, typed(find(type.getActualTypeArguments()[1])));
    }
    throw new IllegalArgumentException(type + " has no binary form");
  }

  private static Form<Map<Object, Object>> ofMap(Form<Object> keys, Form<Object> values) {
    return new Form<>(
        (map, out) -> {
          out.i32(map.size());
          map.forEach((key, value) -> {
            keys.write(key, out);
            values.write(value, out);
          });
        },
        in -> {
          Map<Object, Object> map = new LinkedHashMap<>();
          for (int left = in.count(); left > 0; left--) {
            map.put(keys.read(in), values.read(in));
          }
          return map;
        });
  }

  private Form<Object> ofRecord(Class<?> type) {
    RecordComponent[] components = type.getRecordComponents();
    Method[] accessors =
        Stream.of(components).map(RecordComponent::getAccessor).toArray(Method[]::new);
    List<Form<Object>> forms =
        Stream.of(components).<Form<Object>>map(it -> typed(find(it.getGenericType()))).toList();
    Class<?>[] types = Stream.of(components).map(RecordComponent::getType).toArray(Class<?>[]::new);
    Constructor<?> constructor = call(() -> type.getDeclaredConstructor(types));
    AccessibleObject.setAccessible(accessors, true);
    constructor.setAccessible(true);
    return new Form<>(
        (it, out) -> {
          for (int i = 0; i < accessors.length; i++) {
            Method accessor = accessors[i];
            forms.get(i).write(call(() -> accessor.invoke(it)), out);
          }
        },
        in -> {
          Object[] values = new Object[accessors.length];
          for (int i = 0; i < values.length; i++) {
            values[i] = forms.get(i).read(in);
          }
          return call(() -> constructor.newInstance(values));
        });
  }

  private interface Reflective<T> {
    T call() throws ReflectiveOperationException;
  }

  /** Makes a reflective call, which throws what its target has thrown. */
  private static <T> T call(Reflective<T> target) {
    try {
      return target.call();
    } catch (InvocationTargetException e) {
      if (e.getCause() instanceof Error error) {
        throw error;
      }
      throw e.getCause() instanceof RuntimeException cause ? cause : new IllegalStateException(e);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(e);
    }
  }
}
