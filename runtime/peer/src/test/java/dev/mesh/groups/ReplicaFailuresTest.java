package dev.mesh.groups;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.persistence.machine.RuleFaultException;
import dev.mesh.persistence.store.StoreException;
import dev.mesh.protocols.UnreadableCommandException;
import dev.mesh.protocols.directory.ReplicaStop;
import dev.mesh.protocols.directory.ReplicaStop.Cause;
import dev.mesh.protocols.tasks.ledger.TaskFaultException;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;

class ReplicaFailuresTest {
  private static ReplicaStop atEntry7(RuntimeException thrown) {
    return ReplicaFailures.stopFor(RuleFaultException.of(7, thrown));
  }

  @Test
  void namesTheEntryAndTheTaskOfAFault() {
    RuntimeException error = new ArithmeticException("two\nlines");
    String text = "java.lang.ArithmeticException: two lines";

    assertEquals(ReplicaStop.fault(text, 7, Optional.empty()), atEntry7(error));
    assertEquals(
        ReplicaStop.fault(text, 7, Optional.of("t")), atEntry7(new TaskFaultException("t", error)));
  }

  @Test
  void callsOnlyFailuresOfTheStoreDamage() {
    StoreException damage = new StoreException("a checksum is wrong");

    assertEquals(Cause.DAMAGE, atEntry7(damage).cause());
    assertEquals(Cause.DAMAGE, atEntry7(new TaskFaultException("t", damage)).cause());
    assertEquals(Cause.UNREADABLE_ENTRY, atEntry7(new UnreadableCommandException("new")).cause());
  }

  @Test
  void findsALackOfMemoryInsideAnyFailure() {
    Throwable wrapped =
        new StoreException("no write", new CompletionException(new OutOfMemoryError("heap")));

    assertEquals(Cause.MEMORY, ReplicaFailures.stopFor(wrapped).cause());
  }
}
