package dev.mesh.task.failure;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.mesh.task.TasksException;
import dev.mesh.task.failure.ExceptionCopies.OptionalCopy;
import dev.mesh.task.failure.ExceptionCopies.RecordCopy;
import dev.mesh.wire.WireException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.ObjectOutputStream;
import java.io.OutputStream;
import java.io.Serializable;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Writes a failure in the form of release 0.3, which {@link ExceptionCopies} reads. Stack traces
 * are left out, and a value that the form does not allow becomes null.
 */
final class Release03FailureWriter extends ObjectOutputStream {

  private Release03FailureWriter(OutputStream out) throws IOException {
    super(out);
    enableReplaceObject(true);
  }

  /** Returns the copy as base64; empty if 0.3 would have stored none either. */
  static Optional<String> copyOf(Throwable failure) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (Release03FailureWriter out = new Release03FailureWriter(bytes)) {
      out.writeObject(failure);
    } catch (IOException | RuntimeException | StackOverflowError notSerializable) {
      return Optional.empty();
    }
    String copy = bytes.toString(ISO_8859_1);
    for (Class<?> substitute : List.of(OptionalCopy.class, RecordCopy.class)) {
      String oldName = ExceptionCopies.OLD_NAME + "$" + substitute.getSimpleName();
      copy = copy.replace(descriptorOf(substitute.getName()), descriptorOf(oldName));
    }
    for (Map.Entry<String, String> moved : StoredNames.MOVED.entrySet()) {
      copy = copy.replace(descriptorOf(moved.getKey()), descriptorOf(moved.getValue()));
    }
    return Optional.of(copy.getBytes(ISO_8859_1))
        .filter(it -> it.length <= ExceptionCopies.MAX_BYTES)
        .map(Base64.getEncoder()::encodeToString);
  }

  /** Returns how a stream begins to describe a class whose name is short and in ASCII. */
  private static String descriptorOf(String name) {
    return new String(new char[] {(char) TC_CLASSDESC, 0, (char) name.length()}) + name;
  }

  @Override
  protected Object replaceObject(Object value) {
    return switch (value) {
      case StackTraceElement[] _ -> new StackTraceElement[0];
      case Optional<?> it -> new OptionalCopy(it.orElse(null));
      case Record it when !(value instanceof Serializable) -> substituteFor(it).orElse(null);
      case TasksException.NoRoom it ->
          // 0.3 lacks this class and the next
          new TasksException(it.code(), it.getMessage());
      case WireException it -> new RuntimeException(it.getMessage());
      default -> ExceptionCopies.isAllowed(value.getClass()) ? value : null;
    };
  }

  private static Optional<RecordCopy> substituteFor(Record value) {
    List<Object> components = new ArrayList<>();
    try {
      for (RecordComponent component : value.getClass().getRecordComponents()) {
        Method accessor = component.getAccessor();
        accessor.trySetAccessible();
        components.add(accessor.invoke(value));
      }
    } catch (ReflectiveOperationException closedModule) {
      return Optional.empty();
    }
    return Optional.of(new RecordCopy(value.getClass().getName(), components));
  }
}
