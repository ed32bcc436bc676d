package dev.mesh.wire;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.protocols.Bytes;
import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The fields of one record, as its annotations describe them. {@link Values} has their values. */
final class RecordForm {

  private static final ClassValue<RecordForm> FORMS =
      new ClassValue<>() {
        @Override
        protected RecordForm computeValue(Class<?> type) {
          return new RecordForm(type);
        }
      };

  private final List<Field> fields;
  private final Set<String> names;
  private final Constructor<?> constructor;

  private RecordForm(Class<?> type) {
    List<RecordComponent> parts = List.of(type.getRecordComponents());
    fields = parts.stream().map(Field::new).toList();
    names = fields.stream().flatMap(Field::names).collect(Collectors.toUnmodifiableSet());
    Class<?>[] types = parts.stream().map(RecordComponent::getType).toArray(Class<?>[]::new);
    try {
      constructor = type.getDeclaredConstructor(types);
      constructor.setAccessible(true);
    } catch (NoSuchMethodException e) {
      throw unchecked(e);
    }
  }

  static RecordForm of(Class<?> type) {
    return FORMS.get(type);
  }

  Set<String> names() {
    return names;
  }

  ObjectNode write(Object record, ObjectNode json) {
    try {
      for (Field field : fields) {
        field.write(field.accessor.invoke(record), json);
      }
      return json;
    } catch (ReflectiveOperationException e) {
      throw unchecked(e);
    }
  }

  Object read(JsonNode json, boolean isStrict) {
    Object[] values = new Object[fields.size()];
    for (int i = 0; i < values.length; i++) {
      values[i] = fields.get(i).read(json, isStrict);
    }
    try {
      return constructor.newInstance(values);
    } catch (ReflectiveOperationException e) {
      throw unchecked(e);
    }
  }

  /** Returns what the record's own checks have thrown. */
  private static RuntimeException unchecked(ReflectiveOperationException e) {
    return e instanceof InvocationTargetException && e.getCause() instanceof RuntimeException own
        ? own
        : new IllegalStateException(e);
  }

  private static final class Field {
    private final Method accessor;
    private final String name;
    private final boolean isOptional;

    /** The type of the component, or of the value in its {@code Optional}. */
    private final Type type;

    private final Optional<String> requiredLike;
    private final boolean isFlat;
    private final boolean isSparse;
    private final boolean isNote;
    private final boolean isBase64;
    private final Set<String> names;
    private final boolean sharesAbsent;

    /** The value of this field in any object that lacks it; null until one was read. */
    private volatile Object whenAbsent;

    Field(RecordComponent it) {
      accessor = it.getAccessor();
      accessor.setAccessible(true);
      Wire.Name renamed = it.getAnnotation(Wire.Name.class);
      name = renamed == null ? it.getName() : renamed.value();
      isOptional = it.getType() == Optional.class;
      type = isOptional ? Values.elementOf(it.getGenericType()) : it.getGenericType();
      requiredLike =
          Optional.ofNullable(it.getAnnotation(Wire.Required.class)).map(Wire.Required::value);
      isFlat = it.isAnnotationPresent(Wire.Flat.class);
      isSparse =
          it.isAnnotationPresent(Wire.Sparse.class)
              || (!isOptional && it.getDeclaringRecord().isAnnotationPresent(Wire.Sparse.class));
      isNote = it.isAnnotationPresent(Wire.Note.class);
      isBase64 = it.isAnnotationPresent(Wire.Base64.class);
      names = names().collect(Collectors.toUnmodifiableSet());
      sharesAbsent = canShareAbsent(it.getType());
    }

    /** A caller may change a tree, and the bytes of a note are also read under other names. */
    private boolean canShareAbsent(Class<?> declared) {
      if (declared.isRecord()) {
        return isFlat && of(declared).fields.stream().allMatch(it -> it.sharesAbsent);
      }
      return declared != ObjectNode.class && !(isNote && type == Bytes.class);
    }

    Stream<String> names() {
      if (isFlat) {
        return of((Class<?>) type).names.stream();
      }
      return type == Bytes.class && !isNote
          ? Stream.of(name, name + "Base64", name + TypeFields.SUFFIX)
          : Stream.of(name);
    }

    void write(Object component, ObjectNode json) {
      Object value = isOptional ? ((Optional<?>) component).orElse(null) : component;
      if (value == null || (isSparse && Values.isUnset(value))) {
        return;
      }
      if (isFlat) {
        of((Class<?>) type).write(value, json);
      } else if (!(value instanceof Bytes bytes)) {
        json.set(name, Values.write(value));
      } else if (isNote) {
        json.put(name, bytes.asUtf8());
      } else if (isBase64) {
        JsonFields.putBase64(json, name, bytes.toArray());
      } else {
        JsonFields.putBytes(json, name, bytes);
      }
    }

    /** Most fields of a request are absent, so that value is made only once. */
    Object read(JsonNode json, boolean isStrict) {
      if (!sharesAbsent || isIn(json)) {
        return readAnew(json, isStrict);
      } else if (whenAbsent == null) {
        whenAbsent = readAnew(json, isStrict);
      }
      return whenAbsent;
    }

    private boolean isIn(JsonNode json) {
      if (!isFlat && type != Bytes.class) {
        return json.hasNonNull(name);
      }
      for (Map.Entry<String, JsonNode> field : json.properties()) {
        if (names.contains(field.getKey()) && !field.getValue().isNull()) {
          return true;
        }
      }
      return false;
    }

    /** An optional flat record is present if any of its fields is. */
    private Object readAnew(JsonNode json, boolean isStrict) {
      Optional<?> value;
      if (isFlat) {
        value =
            isOptional && !isIn(json)
                ? Optional.empty()
                : Optional.of(of((Class<?>) type).read(json, isStrict));
      } else if (type == Bytes.class) {
        value = JsonFields.bytes(json, name);
      } else if (type == String.class && isNote) {
        value = JsonFields.note(json, name);
      } else {
        value = Values.read(json, name, type, isStrict);
      }
      if (value.isEmpty() && requiredLike.isPresent()) {
        throw WireException.missing(name, requiredLike.get());
      } else if (isOptional) {
        return value;
      }
      return value.isPresent() ? value.get() : Values.absent(name, type);
    }
  }
}
