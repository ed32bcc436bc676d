package dev.mesh.task.failure;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.json.JsonValues;
import dev.mesh.protocols.Bytes;
import dev.mesh.task.replay.history.RunEnd;
import java.io.IOException;
import java.io.InputStream;
import java.math.BigDecimal;
import java.sql.SQLException;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import org.junit.jupiter.api.Test;

/** Reads entries that 0.3 has written. The comments say how the classes have changed since. */
@SuppressWarnings("serial")
class OldEntriesTest {
  /** Had the constant GONE, too. */
  enum Reason {
    LIMIT
  }

  /** Has got {@code isHard}. */
  record Limit(boolean isHard, String name, Optional<Integer> cents) {}

  /** Has got {@code title}. */
  record Pair(String title, String name) {}

  /** Has got a field and a method. */
  static final class Grown extends Exception {
    int status;
    Object details;
    String hint;

    boolean isFinal() {
      return status == 402;
    }
  }

  /** Had {@code int status}. */
  static final class Renamed extends Exception {
    int code;

    Renamed(String message) {
      super(message);
    }
  }

  /** Had {@code int status}. */
  static final class Retyped extends Exception {
    String status;

    Retyped(String message) {
      super(message);
    }
  }

  static final class Plain extends Exception {
    Object details;

    Plain(String message) {
      super(message);
    }
  }

  private static Throwable read(String name) throws IOException {
    Properties entries = new Properties();
    try (InputStream in = OldEntriesTest.class.getResourceAsStream("entries-0.3.properties")) {
      entries.load(in);
    }
    return FailureEntries.read(Bytes.utf8(entries.getProperty(name)), Plain.class.getClassLoader());
  }

  @Test
  void readsClassesThatHaveGotMethodsAndFields() throws IOException {
    Grown copy = (Grown) read("grown");
    assertTrue(copy.isFinal());
    assertEquals(null, copy.hint);
    assertEquals(
        List.of(Reason.LIMIT, new Limit(false, "daily", Optional.of(500)), new BigDecimal("9.90")),
        copy.details);
    assertEquals("23505", ((SQLException) copy.getCause()).getSQLState());
  }

  @Test
  void refusesClassesThatCannotHoldWhatIsStored() {
    Map.of(
            "renamed", "no field 'status'",
            "retyped", "incompatible types for field status",
            "removedCause", "Removed is missing",
            "removedConstant", "GONE",
            "ambiguous", "fit in several places")
        .forEach((name, reason) -> {
          String why = assertThrows(UnreadableFailure.class, () -> read(name)).getMessage();
          assertTrue(why.contains(reason), why);
        });
  }

  @Test
  void goesOnWithTheMessageWhereTheOldReleaseHadNoMore() throws IOException {
    assertEquals("no", ((Plain) read("tooLarge")).getMessage());
    assertEquals("no", ((Plain) read("neverReadable")).getMessage());
  }

  @Test
  void theEnginesExceptionsKeepTheirStoredNames() {
    ClassLoader loader = getClass().getClassLoader();
    Throwable failure = new IllegalStateException("wrapped", new RunEnd().abort("ended"));
    Bytes entry = FailureEntries.write(failure, it -> it, true);
    ObjectNode of03 = JsonValues.read(entry, ObjectNode.class).without("data");
    String serialized =
        new String(Base64.getDecoder().decode(of03.get("java").asText()), ISO_8859_1);

    for (String form : List.of(entry.asUtf8(), serialized)) {
      assertTrue(form.contains("dev.mesh.task.replay.RunEnd$Left"), form);
    }
    for (Bytes form : List.of(entry, JsonValues.write(of03))) {
      assertEquals(
          failure.getCause().getClass(), FailureEntries.read(form, loader).getCause().getClass());
    }
    StoredNames.MOVED.values().forEach(ClassFinder.startingWith(loader)::find);
  }
}
