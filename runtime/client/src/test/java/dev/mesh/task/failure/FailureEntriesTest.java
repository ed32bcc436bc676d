package dev.mesh.task.failure;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.core.JacksonException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.json.JsonValues;
import dev.mesh.json.MeshJson;
import dev.mesh.json.ValueMapper;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.task.TasksException;
import dev.mesh.task.failure.FailureEntries.Copy;
import dev.mesh.task.failure.RandomFailures.Declined;
import dev.mesh.task.failure.RandomFailures.Hiding;
import dev.mesh.task.failure.RandomFailures.Part;
import java.io.IOException;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.lang.reflect.Type;
import java.time.DayOfWeek;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collections;
import java.util.Comparator;
import java.util.InvalidPropertiesFormatException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.TreeSet;
import java.util.logging.Logger;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** {@code mesh.sim.seeds} sets the number of seeds; {@code mesh.sim.seed} runs only one. */
@Isolated("one test replaces the mapper")
@SuppressWarnings("serial")
class FailureEntriesTest {
  private static final int MAX = History.MAX_VALUE_BYTES;

  record Strict(Object must) {
    Strict {
      Objects.requireNonNull(must);
    }
  }

  static final class Custom extends Exception {
    transient String code = "E7";

    private void writeObject(ObjectOutputStream out) throws IOException {
      out.defaultWriteObject();
      out.writeUTF(code);
    }

    private void readObject(ObjectInputStream in) throws IOException, ClassNotFoundException {
      in.defaultReadObject();
      code = in.readUTF();
    }
  }

  static final class Secret extends Exception {
    final transient String password = String.valueOf(1234);
  }

  private static long[] seeds(int usual) {
    Long only = Long.getLong("mesh.sim.seed");
    int count = Integer.getInteger("mesh.sim.seeds", usual);
    return only != null ? new long[] {only} : LongStream.range(0, count).toArray();
  }

  private static Copy copy(Throwable failure) {
    return FailureEntries.copy(failure, "shown", false);
  }

  private static Throwable read(Bytes entry) {
    // This loader knows none of the test's classes, as for a program that runs from its source.
    return FailureEntries.read(entry, ClassLoader.getPlatformClassLoader());
  }

  private static Declined with(Object details) {
    return new Declined(402, "no", details);
  }

  @Test
  void laterRunsSeeWhatTheFirstHasSeen() {
    for (long seed : seeds(300)) {
      Throwable failure = new RandomFailures(seed).failure(3);
      Copy copy = copy(failure);
      assertEquals(List.of(), copy.lacks(), "seed " + seed);
      assertEquals(Shapes.of(failure), Shapes.of(read(copy.entry())), "seed " + seed);
    }
  }

  @Test
  void keepsAllUpToTheBoundAndThenLeavesOutTheLargestField() {
    for (long seed : seeds(20)) {
      Throwable small = new RandomFailures(seed).failure(2);
      int room = MAX - copy(new Hiding(small, "")).entry().length();
      Hiding fits = new Hiding(small, "x".repeat(room));
      assertEquals(MAX, copy(fits).entry().length(), "seed " + seed);
      assertEquals(Shapes.of(fits), Shapes.of(read(copy(fits).entry())), "seed " + seed);
      for (int more : List.of(1, new Random(seed).nextInt(4 * MAX) + 1)) {
        Copy copy = copy(new Hiding(small, "x".repeat(room + more)));
        assertEquals(Shapes.of(new Hiding(small, null)), Shapes.of(read(copy.entry())));
        assertTrue(copy.lacks().toString().contains("is too large"), "seed " + seed);
      }
    }
  }

  @Test
  void boundsMessagesCausesAndEndlessLists() {
    Throwable chain = new IOException("x".repeat(2 * MAX));
    Throwable cut = read(copy(chain).entry());
    assertEquals(MAX / 2, cut.getMessage().length());
    for (int i = 0; i < 1000; i++) {
      chain = new IOException("y".repeat(5000), chain);
    }
    for (Throwable it : List.of(chain, with(Collections.nCopies(Integer.MAX_VALUE, 1)))) {
      Copy copy = copy(it);
      assertTrue(copy.entry().length() <= MAX && !copy.lacks().isEmpty());
      assertEquals(it.getCause() == null, read(copy.entry()).getCause() == null);
    }
  }

  @Test
  void namesWhatItLacksAndKeepsTheRest() {
    Object bean =
        new Object() {
          @Override
          public String toString() {
            throw new AssertionError("no method of a value may be called");
          }
        };
    List<Integer> own =
        new AbstractList<>() {
          @Override
          public Integer get(int index) {
            return 7;
          }

          @Override
          public int size() {
            return 1;
          }
        };
    TreeSet<String> byLength = new TreeSet<>(Comparator.comparingInt(String::length));
    byLength.addAll(List.of("aa", "b"));
    Copy copy = copy(with(List.of(bean, new Part("a", 1, bean), new Strict(bean), own, byLength)));
    assertEquals(
        "[null, Part[name=a, cents=1, more=null], null, [7], [b, aa]]",
        ((Declined) read(copy.entry())).details.toString());
    assertEquals(5, copy.lacks().size(), copy.lacks().toString());
    assertTrue(copy.lacks().get(1).startsWith("'details[].more'"), copy.lacks().get(1));
  }

  @Test
  void storesATransientFieldOnlyIfItsClassRestoresIt() {
    assertEquals("E7", ((Custom) read(copy(new Custom()).entry())).code);
    assertNull(((Secret) read(copy(new Secret()).entry())).password);
    assertEquals(List.of("'password' is transient"), copy(new Secret()).lacks());
  }

  @Test
  void saysSoIfAClassGivesOnlyItsMessage() {
    Copy copy = copy(new InvalidPropertiesFormatException("shown"));
    assertTrue(copy.lacks().get(0).startsWith("only its message"), copy.lacks().toString());
    assertEquals("shown", read(copy.entry()).getMessage());
  }

  @Test
  void warnsOnceForAClass() {
    class Lacking extends Declined {
      Lacking() {
        super(1, "no", new Object());
      }
    }
    List<String> warnings = new ArrayList<>();
    Logger log = Logger.getLogger(FailureEntries.class.getName());
    log.setFilter(it -> !warnings.add(it.getMessage()));
    try {
      List.of(with(1), new Lacking(), new Lacking())
          .forEach(it -> FailureEntries.write(it, m -> m));
    } finally {
      log.setFilter(null);
    }
    assertEquals(1, warnings.size(), warnings.toString());
    assertTrue(warnings.get(0).contains("'details' (java.lang.Object)"), warnings.get(0));
  }

  /** Edits an entry, so that today's classes differ from those that it was written for. */
  private static Throwable readChanged(String regex, String stored) {
    String entry = copy(with(new Part("a", 1, DayOfWeek.MONDAY))).entry().asUtf8();
    assertFalse(entry.equals(entry.replaceAll(regex, stored)), regex);
    return read(Bytes.utf8(entry.replaceAll(regex, stored)));
  }

  @Test
  void readsAClassWithANewField() {
    Declined copy = (Declined) readChanged("\"(status|cents)\":\\{.*?},", "");
    assertEquals("0: no", copy.getMessage());
    assertEquals(new Part("a", 0, DayOfWeek.MONDAY), copy.details);
  }

  @Test
  void refusesClassesThatCannotHoldWhatIsStored() {
    for (List<String> it :
        List.of(
            List.of("status", "code", "has no field 'code'"),
            List.of("cents", "euros", "has no field 'euros'"),
            List.of("Integer", "Double", "cannot hold the stored java.lang.Double"),
            List.of("MONDAY", "SOMEDAY", "no constant SOMEDAY"),
            List.of("Declined", "Gone", "Gone is missing"),
            List.of("dev[^\"]*Declined", "java.util.Timer", "is not an exception"),
            List.of("dev[^\"]*Part", "java.util.Timer", "is not a record"),
            List.of("Integer", "Timer", "stores no Timer"))) {
      String why =
          assertThrows(UnreadableFailure.class, () -> readChanged(it.get(0), it.get(1)))
              .getMessage();
      assertTrue(why.contains(it.get(2)), why);
    }
  }

  @Test
  void anOldWorkerFindsTheClassOnlyIfTheMessageIsAll() {
    List<Boolean> isFound = new ArrayList<>();
    for (Throwable it : List.of(new IOException("a"), new IOException("a", with(1)), with(1))) {
      Bytes entry = FailureEntries.write(it, message -> message);
      assertTrue(entry.asUtf8().startsWith("{\"message\":\"" + it.getMessage()));
      String type = JsonValues.read(entry, JsonNode.class).get("type").asText();
      isFound.add(type.equals(it.getClass().getName()));
    }
    assertEquals(List.of(true, false, false), isFound);
  }

  /** Returns the entry of level 1 without the field that release 0.3 does not know. */
  private static ObjectNode asSeenBy03(Throwable failure) {
    Bytes entry = FailureEntries.write(failure, message -> message, true);
    assertEquals(Shapes.of(failure), Shapes.of(read(entry)));
    return JsonValues.read(entry, ObjectNode.class).without("data");
  }

  @Test
  void anEntryOfLevel1AlsoHasTheFormOf03() {
    Object details = Optional.of(new Part("a", 1, DayOfWeek.MONDAY));
    ObjectNode entry = asSeenBy03(new IOException("a", with(details)));

    assertEquals("java.io.IOException", entry.get("type").asText());
    assertEquals(details, ((Declined) read(JsonValues.write(entry)).getCause()).details);
    String copy = Bytes.wrap(Base64.getDecoder().decode(entry.get("java").asText())).asUtf8();
    assertTrue(copy.contains("dev.mesh.task.replay.ExceptionCopies$OptionalCopy"), copy);
    assertFalse(copy.contains("failure.ExceptionCopies"), copy);
  }

  @Test
  void anEntryOfLevel1NamesNoClassOfALaterRelease() {
    Throwable copy = read(JsonValues.write(asSeenBy03(new TasksException.NoRoom("full"))));
    assertEquals(TasksException.class, copy.getClass());
    assertEquals(TasksException.Code.TOO_MUCH, ((TasksException) copy).code());
  }

  @Test
  void passesValuesThroughTheMapper() {
    ValueMapper plain = ValueMapper.of(MeshJson.newMapper());
    MeshJson.use(
        new ValueMapper() {
          @Override
          public byte[] write(Object value) throws Exception {
            return Base64.getEncoder().encode(plain.write(value));
          }

          @Override
          public Object read(byte[] json, Type type) throws Exception {
            return plain.read(Base64.getDecoder().decode(new String(json, UTF_8)), type);
          }
        });
    try {
      Declined failure = with(Arrays.asList("card 4711", 987654321));
      Bytes entry = copy(failure).entry();
      assertFalse(entry.asUtf8().matches(".*(4711|987654321).*"), entry.asUtf8());
      assertEquals(Shapes.of(failure), Shapes.of(read(entry)));
    } finally {
      MeshJson.useDefault();
    }
  }

  @Test
  void theCopyOfAnErrorOfJacksonHasAMessage() {
    for (String json : List.of("{\"must\":1,\"may\":2}", "{\"must\":[", "[]", "{}")) {
      JacksonException error =
          assertThrows(
              JacksonException.class, () -> new ObjectMapper().readValue(json, Strict.class));
      for (Throwable it :
          List.of(
              read(copy(error).entry()),
              read(copy(new IOException("outer", error)).entry()).getCause())) {
        assertEquals(error.getClass(), it.getClass());
        assertTrue(it.getMessage().startsWith(error.getOriginalMessage()), it.getMessage());
      }
    }
  }
}
