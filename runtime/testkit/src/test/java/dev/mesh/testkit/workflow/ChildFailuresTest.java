package dev.mesh.testkit.workflow;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.json.JsonValues;
import dev.mesh.protocols.Bytes;
import dev.mesh.task.failure.FailureEntries;
import dev.mesh.task.failure.RelayedFailure;
import dev.mesh.workflow.Kind;
import java.io.IOException;
import java.io.ObjectInputStream;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Which exceptions of its children a parent rebuilds. */
class ChildFailuresTest extends KitFixture {
  static final class WithCode extends Exception {
    private void readObject(ObjectInputStream in) throws IOException, ClassNotFoundException {
      in.defaultReadObject();
    }
  }

  /** Returns an entry that has only the form of release 0.3. */
  static Bytes serialized(Exception failure) {
    Bytes entry = FailureEntries.write(failure, it -> it, true);
    return JsonValues.write(JsonValues.read(entry, ObjectNode.class).without("data"));
  }

  private String caughtFrom(String kindOfChild, Exception failure) {
    Kind<Void, String> parent = Kind.of("shop.order", Void.class, String.class);
    Kind<Void, String> child = Kind.of(kindOfChild, Void.class, String.class).retries(0);
    kit.workflows()
        .handle(
            child,
            (none, steps) -> {
              throw failure;
            });
    kit.workflows()
        .handle(
            parent,
            (none, steps) -> {
              try {
                return steps.start("child", child.task(null)).get();
              } catch (Exception e) {
                steps.sleep(HOUR);
                return e.getClass().getSimpleName();
              }
            });
    return kit.workflows().start(parent.task(null)).result();
  }

  @Test
  void anotherTeamCannotRunDeserializationCode() {
    assertEquals("WithCode", caughtFrom("shop.pack", new WithCode()));
    assertEquals("IOException", caughtFrom("billing.pay", new IOException()));
    assertEquals("TasksException", caughtFrom("billing.pay", new WithCode()));
    assertEquals("TasksException", caughtFrom("billing.pay", new IOException(new WithCode())));
  }

  @Test
  void aSerializedExceptionIsNotRead() {
    String entry = serialized(new IOException("no")).asUtf8();
    assertEquals(
        "TasksException",
        caughtFrom("billing.pay", new Exception(new RelayedFailure(Optional.of(entry)))));
  }
}
