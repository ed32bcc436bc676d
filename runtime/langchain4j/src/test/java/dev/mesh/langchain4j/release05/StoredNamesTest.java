package dev.mesh.langchain4j.release05;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.langchain4j.release05.calls.Changes;
import dev.mesh.protocols.Bytes;
import dev.mesh.task.failure.FailureEntries;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class StoredNamesTest {
  @Test
  void theAdaptersExceptionsKeepTheNamesThatWorkersOf05Know() {
    Changes changes =
        new Changes("p", List.of(), List.of(), List.of("cart"), Map.of(), List.of(), true, true);
    RuntimeException failure =
        ControlFlow.forHandler(
            new IllegalStateException("outer", new ControlFlow.Shielded(new Error("left"))));
    StoredForms.attach(changes, failure);

    Bytes entry = FailureEntries.write(failure, it -> it, false, it -> {});

    for (String name :
        List.of("ControlFlow$Shielded", "ControlFlow$ForHandler", "StoredForms$ChangesOfStep")) {
      assertTrue(entry.asUtf8().contains("dev.mesh.langchain4j." + name), entry::asUtf8);
      assertFalse(entry.asUtf8().contains("release05." + name), entry::asUtf8);
    }
    assertEquals(
        Optional.of(changes),
        StoredForms.changesIn(
            (RuntimeException) FailureEntries.read(entry, getClass().getClassLoader())));
  }
}
