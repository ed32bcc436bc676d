package dev.mesh.task.failure;

import dev.mesh.task.failure.ExceptionFields.Level;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.ObjectInputFilter;
import java.io.ObjectInputStream;
import java.io.ObjectStreamClass;
import java.io.ObjectStreamField;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Creates an exception without its constructors, and sets its closed fields. It makes up a stream
 * with that one object, whose fields hold their own keys, and swaps each key for its value while
 * the stream is read. No byte of the stream comes from an entry, except for primitive values. So
 * the {@link JvmFilter} is asked only for a class whose own code the stream would run.
 *
 * <p>Two fields are added. The first hands over the new exception, so that its causes can refer to
 * it. The last marks the end of the closed fields. The caller sets the open ones, so it does no
 * harm if the {@code readObject} of an open class fails after that mark.
 */
final class BlankException extends ObjectInputStream {
  private static final String END = "<end>";

  private final Map<String, Class<?>> classes = new HashMap<>();
  private final Map<String, Class<?>> fieldTypes = new HashMap<>();
  private final Consumer<Throwable> onCreated;
  private final Function<String, Object> values;
  private Throwable created;
  private boolean hasEnded;

  private BlankException(
      ExceptionFields fields, Consumer<Throwable> onCreated, Function<String, Object> values)
      throws IOException {
    super(new ByteArrayInputStream(streamOf(fields, values)));
    this.onCreated = onCreated;
    this.values = values;
    classes.put(fields.type().getName(), fields.type());
    for (Level level : fields.closed()) {
      classes.put(level.type().getName(), level.type());
      level.fields().forEach((key, field) -> fieldTypes.put(key, field.getType()));
    }
    if (ExceptionFields.hasReadingCode(fields.type())) {
      JvmFilter.of(this).checkClass(fields.type());
    }
    setObjectInputFilter(any -> ObjectInputFilter.Status.ALLOWED);
    enableResolveObject(true);
  }

  /**
   * Creates an exception.
   *
   * @param onCreated gets the exception before any field that holds an object is asked for
   * @param values gives the value of a closed field by its key
   */
  static Throwable create(
      ExceptionFields fields, Consumer<Throwable> onCreated, Function<String, Object> values)
      throws IOException, ClassNotFoundException {
    try (BlankException in = new BlankException(fields, onCreated, values)) {
      try {
        in.readObject();
      } catch (IOException | RuntimeException e) {
        if (!in.hasEnded) {
          throw e;
        }
      }
      return in.created;
    }
  }

  @Override
  protected Class<?> resolveClass(ObjectStreamClass descriptor) {
    return classes.getOrDefault(descriptor.getName(), Object[].class);
  }

  @Override
  protected Object resolveObject(Object read) {
    if (read instanceof Object[] holder) {
      created = (Throwable) holder[0];
      onCreated.accept(created);
      return holder;
    } else if (END.equals(read)) {
      hasEnded = true;
      return null;
    } else if (read instanceof String key) {
      return fieldTypes.get(key).cast(values.apply(key));
    }
    return read;
  }

  private static byte[] streamOf(ExceptionFields fields, Function<String, Object> values)
      throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    DataOutputStream out = new DataOutputStream(bytes);
    out.writeShort(STREAM_MAGIC);
    out.writeShort(STREAM_VERSION);
    out.writeByte(TC_OBJECT);
    int handle = baseWireHandle + writeClasses(out, fields);
    out.writeByte(TC_ARRAY);
    writeClass(out, Object[].class, List.of());
    out.writeByte(TC_NULL);
    out.writeInt(1);
    out.writeByte(TC_REFERENCE);
    out.writeInt(handle);
    for (Level level : fields.closed()) {
      for (Map.Entry<String, ObjectStreamField> it : level.fields().entrySet()) {
        if (it.getValue().isPrimitive()) {
          Object value = values.apply(it.getKey());
          Class<?> type = it.getValue().getType();
          writePrimitive(out, it.getValue(), value == null ? Leaves.unset(type) : value);
        } else {
          writeText(out, it.getKey());
        }
      }
    }
    writeText(out, END);
    return bytes.toByteArray();
  }

  /** Writes the classes from the exception's own upward. Returns how many handles they take. */
  private static int writeClasses(DataOutputStream out, ExceptionFields fields) throws IOException {
    List<Level> closed = fields.closed();
    int handles = 0;
    if (closed.get(closed.size() - 1).type() != fields.type()) {
      handles += writeClass(out, fields.type(), List.of(new ObjectStreamField(END, Object.class)));
    }
    for (int i = closed.size() - 1; i >= 0; i--) {
      List<ObjectStreamField> all = new ArrayList<>(closed.get(i).fields().values());
      if (i == 0) {
        all.add(0, new ObjectStreamField("<self>", Object.class));
      }
      handles += writeClass(out, closed.get(i).type(), all);
    }
    out.writeByte(TC_NULL);
    return handles;
  }

  private static int writeClass(
      DataOutputStream out, Class<?> type, Collection<ObjectStreamField> fields)
      throws IOException {
    int handles = 1;
    out.writeByte(TC_CLASSDESC);
    out.writeUTF(type.getName());
    out.writeLong(ObjectStreamClass.lookup(type).getSerialVersionUID());
    out.writeByte(SC_SERIALIZABLE);
    out.writeShort(fields.size());
    for (ObjectStreamField field : fields) {
      out.writeByte(field.getTypeCode());
      out.writeUTF(field.getName());
      if (!field.isPrimitive()) {
        writeText(out, field.getTypeString());
        handles++;
      }
    }
    out.writeByte(TC_ENDBLOCKDATA);
    return handles;
  }

  private static void writeText(DataOutputStream out, String text) throws IOException {
    out.writeByte(TC_STRING);
    out.writeUTF(text);
  }

  private static void writePrimitive(DataOutputStream out, ObjectStreamField field, Object value)
      throws IOException {
    switch (field.getTypeCode()) {
      case 'Z' -> out.writeBoolean((Boolean) value);
      case 'B' -> out.writeByte((Byte) value);
      case 'C' -> out.writeChar((Character) value);
      case 'S' -> out.writeShort((Short) value);
      case 'I' -> out.writeInt((Integer) value);
      case 'J' -> out.writeLong((Long) value);
      case 'F' -> out.writeFloat((Float) value);
      default -> out.writeDouble((Double) value);
    }
  }
}
