package dev.mesh.task.failure;

import static java.io.ObjectStreamConstants.TC_CLASS;
import static java.io.ObjectStreamConstants.TC_CLASSDESC;
import static java.io.ObjectStreamConstants.TC_ENDBLOCKDATA;
import static java.io.ObjectStreamConstants.TC_NULL;
import static java.io.ObjectStreamConstants.TC_OBJECT;
import static java.io.ObjectStreamConstants.TC_REFERENCE;
import static java.io.ObjectStreamConstants.TC_STRING;
import static java.io.ObjectStreamConstants.baseWireHandle;

import dev.mesh.task.failure.ExceptionFields.Level;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.Externalizable;
import java.io.IOException;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.io.ObjectStreamClass;
import java.io.ObjectStreamField;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;

/**
 * Gets the fields of an exception that reflection cannot reach: the raw message, the cause, the
 * state of an {@code SQLException}. Getters may be overridden or missing, so this class lets an
 * {@code ObjectOutputStream} in memory hand over the values. That stream holds one flat object, and
 * is never stored. {@link BlankException} is the way back.
 *
 * <p>The grammar is in chapter 6 of the Java Object Serialization Specification.
 */
final class ClosedFields {
  /** The stream replaces times and immutable collections by these, before it hands them over. */
  private static final Set<String> PROXIES = Set.of("java.util.CollSer", "java.time.Ser");

  private final Throwable failure;

  /** The descriptors and values that the stream has left out, in their order. */
  private final Queue<Object> handedOver = new ArrayDeque<>();

  private final List<Object> handles = new ArrayList<>();

  private ClosedFields(Throwable failure) {
    this.failure = failure;
  }

  /**
   * Returns the values of the closed fields by their keys.
   *
   * @throws IOException if the class has a serialized form of its own in place of these fields
   */
  static Map<String, Object> of(Throwable failure, ExceptionFields fields) throws IOException {
    if (failure instanceof Externalizable) {
      throw new IOException("it is Externalizable");
    }
    return new ClosedFields(failure).read(fields);
  }

  private Map<String, Object> read(ExceptionFields fields) throws IOException {
    DataInputStream in = new DataInputStream(new ByteArrayInputStream(flatten()));
    in.readInt(); // the magic number and the version
    readObject(in);
    Map<String, Object> values = new LinkedHashMap<>();
    for (Level level : fields.closed()) {
      for (Map.Entry<String, ObjectStreamField> it : level.fields().entrySet()) {
        values.put(it.getKey(), readField(in, it.getValue()));
      }
      if (ExceptionFields.declares(level.type(), "writeObject") && in.read() != TC_ENDBLOCKDATA) {
        throw new IOException(level.type().getName() + " has data outside its fields");
      }
    }
    return values;
  }

  private byte[] flatten() throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (ObjectOutputStream out = new FlatStream(bytes)) {
      out.writeObject(failure);
    } catch (IOException | RuntimeException e) {
      // The closed classes come first, so a failure of a subclass leaves their fields whole.
    }
    return bytes.toByteArray();
  }

  private Object readField(DataInputStream in, ObjectStreamField field) throws IOException {
    return switch (field.getTypeCode()) {
      case 'Z' -> in.readBoolean();
      case 'B' -> in.readByte();
      case 'C' -> in.readChar();
      case 'S' -> in.readShort();
      case 'I' -> in.readInt();
      case 'J' -> in.readLong();
      case 'F' -> in.readFloat();
      case 'D' -> in.readDouble();
      default -> withoutProxy(readObject(in));
    };
  }

  private Object readObject(DataInputStream in) throws IOException {
    byte tag = in.readByte();
    return switch (tag) {
      case TC_NULL -> null;
      case TC_REFERENCE -> handles.get(in.readInt() - baseWireHandle);
      case TC_STRING -> {
        in.readUTF();
        yield withHandle(handedOver.remove());
      }
      case TC_CLASSDESC -> {
        Object descriptor = withHandle(handedOver.remove());
        in.readByte(); // the end of its annotations
        readObject(in); // its superclass
        yield descriptor;
      }
      case TC_CLASS -> withHandle(((ObjectStreamClass) readObject(in)).forClass());
      case TC_OBJECT -> {
        readObject(in); // its class
        yield withHandle(failure);
      }
      default -> throw new IOException("its class refuses to give its fields");
    };
  }

  private Object withHandle(Object value) {
    handles.add(value);
    return value;
  }

  private static Object withoutProxy(Object value) {
    if (value == null || !PROXIES.contains(value.getClass().getName())) {
      return value;
    }
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (ObjectOutputStream out = new ObjectOutputStream(bytes)) {
      out.writeObject(value);
      out.flush();
      return new ObjectInputStream(new ByteArrayInputStream(bytes.toByteArray())).readObject();
    } catch (IOException | ClassNotFoundException e) {
      return value; // the writer names it as a value that it cannot store
    }
  }

  /** Writes an empty text in place of each value of a field, and nothing for a class. */
  private final class FlatStream extends ObjectOutputStream {
    private boolean hasBegun;

    FlatStream(ByteArrayOutputStream bytes) throws IOException {
      super(bytes);
      enableReplaceObject(true);
    }

    @Override
    protected void writeClassDescriptor(ObjectStreamClass descriptor) {
      handedOver.add(descriptor);
    }

    @Override
    protected Object replaceObject(Object value) {
      if (!hasBegun) {
        hasBegun = true;
        return failure; // also if its writeReplace has offered something else
      } else if (value == null) {
        return null;
      }
      handedOver.add(value);
      return new String(new char[0]); // a new object, so that it gets a handle of its own
    }
  }
}
