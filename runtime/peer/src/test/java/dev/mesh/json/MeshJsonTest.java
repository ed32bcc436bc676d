package dev.mesh.json;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.json.JsonMapper;
import dev.mesh.client.MemoryUpdates;
import dev.mesh.json.roundtrip.ReadValue;
import dev.mesh.protocols.Bytes;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.OffsetTime;
import java.time.ZonedDateTime;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The default mapper. It is tested in this module, where Pekko brings the module for Scala. */
class MeshJsonTest {
  /** The mapper of the release 8b0f8337. */
  private static final ObjectMapper RELEASED = JsonMapper.builder().findAndAddModules().build();

  private static final ZonedDateTime BERLIN =
      ZonedDateTime.parse("2027-01-02T00:30+01:00[Europe/Berlin]");

  record Order(String id, long cents) {}

  record NewOrder(String id, long cents, int count, boolean gift, Optional<String> note) {}

  record Renamed(String id, long price) {}

  record Aliased(String id, @JsonAlias("cents") long price) {}

  record Orders(Order first, List<Order> others) {}

  @JsonIgnoreProperties(ignoreUnknown = true)
  record Sparse(String action) {}

  record Times(Instant at, LocalDate day, LocalDateTime local, Duration span, OffsetTime opens) {}

  record Meeting(ZonedDateTime start, OffsetDateTime end) {}

  record Calendar(Map<ZonedDateTime, String> days) {}

  record Formatted(@JsonFormat(pattern = "yyyy-MM-dd HH:mmXXX") ZonedDateTime start) {}

  record Numbers(
      BigDecimal money, BigInteger big, double real, float small, byte tiny, char sign) {}

  record Webhook(Map<String, Object> body) {}

  record Basket(List<String> items) {
    public boolean isEmpty() {
      return items.isEmpty();
    }

    public List<String> getAll() {
      return items;
    }
  }

  record Switch(boolean isOn) {}

  sealed interface Payment {}

  record Card(String number) implements Payment {}

  record Cash(BigDecimal amount) implements Payment {
    public boolean isLarge() {
      return false;
    }
  }

  record Free() implements Payment {}

  record Paid(List<Payment> payments, Marked marked) {}

  sealed interface Verdict {}

  record Yes() implements Verdict {}

  record No() implements Verdict {}

  @JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
  @JsonSubTypes(@JsonSubTypes.Type(Tagged.class))
  sealed interface Marked {}

  record Tagged(long cents, Object extra) implements Marked {}

  private static byte[] json(String text) {
    return text.replace('\'', '"').getBytes(UTF_8);
  }

  private static <T> T read(String text, Class<T> type) {
    return MeshJson.read(json(text), type);
  }

  private static void assertRefused(String text, Class<?> type, String reason) {
    String message =
        assertThrows(IllegalArgumentException.class, () -> read(text, type), text).getMessage();
    assertTrue(message.contains(reason), message);
  }

  private static void assertArrives(Object value) {
    assertEquals(value, MeshJson.read(MeshJson.write(value), value.getClass()));
  }

  private static Stream<Object> valuesWithoutZones() {
    LocalDateTime local = LocalDateTime.parse("2027-01-02T00:30:00.000000001");
    return Stream.of(
        new Times(
            Instant.ofEpochSecond(1_800_000_000, 123_456_789),
            local.toLocalDate(),
            local,
            Duration.ofMillis(1500),
            OffsetTime.parse("09:00+02:00")),
        new Times(
            Instant.ofEpochSecond(-5, 1), LocalDate.MIN, local, Duration.ofMillis(-500), null),
        new Numbers(new BigDecimal("1.10"), BigInteger.TEN.pow(30), -0.0, 19.99f, (byte) -1, ' '),
        new Numbers(new BigDecimal("1E+3"), null, Double.NaN, Float.MAX_VALUE, (byte) 0, 'x'),
        new NewOrder("a", Long.MAX_VALUE, 0, true, Optional.of("x")),
        new Webhook(
            new TreeMap<>(
                Map.of("user", Map.of("name", "Ada"), "tags", List.of(1, List.of(19.99))))),
        new Webhook(
            new TreeMap<>(Map.of("exact", new BigDecimal("1.123456789012345678"), "id", 1L << 60))),
        new Basket(List.of("a")),
        new Switch(true),
        new Paid(
            List.of(new Card("1"), new Cash(new BigDecimal("1.10")), new Free()),
            new Tagged(1, new BigDecimal("99999999999999.99"))));
  }

  @Test
  void valuesArriveEqual() {
    assertAll(valuesWithoutZones().map(value -> () -> assertArrives(value)));
    assertArrayEquals(new byte[0], MeshJson.read(MeshJson.write(new byte[0]), byte[].class));
  }

  @Test
  void timesKeepTheirZonesAndOffsets() {
    ZonedDateTime twice = ZonedDateTime.parse("2027-10-31T02:30+02:00[Europe/Berlin]");
    for (ZonedDateTime time :
        List.of(
            BERLIN,
            twice,
            twice.withLaterOffsetAtOverlap(),
            ZonedDateTime.parse("2027-01-02T00:30Z[UTC]"))) {
      assertArrives(new Meeting(time, time.toOffsetDateTime()));
      assertArrives(time);
      assertArrives(new Calendar(Map.of(time, "a")));
    }
  }

  @Test
  void writesWhatTheReleaseWroteExceptForZones() throws Exception {
    for (Object value :
        Stream.concat(valuesWithoutZones(), Stream.of(new Formatted(BERLIN))).toList()) {
      assertEquals(RELEASED.writeValueAsString(value), new String(MeshJson.write(value), UTF_8));
    }
  }

  @Test
  void readsTheTimesOfTheReleaseAsItDid() throws Exception {
    byte[] stored = RELEASED.writeValueAsBytes(new Meeting(BERLIN, BERLIN.toOffsetDateTime()));
    assertEquals(RELEASED.readValue(stored, Meeting.class), MeshJson.read(stored, Meeting.class));
  }

  @Test
  void stillReadsTheTypesOfScala() {
    assertEquals("List(1)", read("[1]", scala.collection.immutable.List.class).toString());
  }

  @Test
  void aFieldMayBeAdded() {
    assertEquals(new Order("a", 1), read("{'id':'a','coupon':{'of':[5]},'cents':1}", Order.class));
    assertEquals(
        new NewOrder("a", 1, 0, false, Optional.empty()),
        read("{'id':'a','cents':1}", NewOrder.class));
  }

  @Test
  void refusesAnObjectOfAnotherType() {
    assertRefused("{'number':'1'}", Order.class, "the fields [number], and none of [id, cents]");
    assertEquals(new Order(null, 0), read("{}", Order.class));
    assertEquals(new Free(), read("{'since':1}", Free.class));
    assertEquals(new Sparse(null), read("{'number':'1'}", Sparse.class));
    assertEquals(new Aliased(null, 5), read("{'cents':5}", Aliased.class));
  }

  @Test
  void refusesValuesThatATypeWouldChange() {
    assertAll(
        () ->
            assertRefused(
                "{'cents':19.99}", Order.class, "at 'cents': the type long cannot hold 19.99"),
        () ->
            assertRefused("{'cents':1.5,'@type':'MeshJsonTest$Tagged'}", Marked.class, "hold 1.5"),
        () -> assertRefused("9007199254740993.0", long.class, "cannot hold"),
        () -> assertRefused("3000000000", int.class, "out of range"),
        () -> assertRefused("3e9", Integer.class, "out of range"),
        () -> assertRefused("1.5", BigInteger.class, "cannot hold"),
        () -> assertRefused("1.5", OptionalInt.class, "cannot hold"),
        () -> assertRefused("[1,1.5]", int[].class, "cannot hold"),
        () -> assertRefused("200", byte.class, "cannot hold"),
        () -> assertRefused("9007199254740993", double.class, "cannot hold"),
        () -> assertRefused("16777217", float.class, "cannot hold"),
        () -> assertRefused("1e400", Double.class, "cannot hold"),
        () -> assertRefused("1e-400", Double.class, "cannot hold"),
        () -> assertRefused("5", boolean.class, "cannot hold"),
        () -> assertRefused("'2027-01-02T23:30:00Z'", LocalDate.class, "cannot hold"),
        () -> assertRefused("19 99", long.class, "Trailing token"),
        () -> assertRefused("{}", Verdict.class, "2 subtypes of Verdict"),
        () -> assertRefused("{'number':'1','pin':2}", Payment.class, "0 subtypes of Payment"));
  }

  /** A bean with a public field and a setter. */
  static final class Limits {
    public int retries = 3;
    private boolean strict = true;

    public void setStrict(boolean value) {
      strict = value;
    }
  }

  @Test
  void takesNullForAPrimitiveAsAbsent() {
    assertEquals(
        new NewOrder("a", 0, 0, false, Optional.empty()),
        read("{'id':'a','cents':null}", NewOrder.class));
    assertEquals(new Order("a", 0), read("{'id':'a','cents':''}", Order.class));
    assertEquals(0.0, read("[1,null]", double[].class)[1]);
    assertEquals(0L, read("null", long.class));
    Limits absent = read("{'retries':null,'strict':null}", Limits.class);
    assertEquals(List.of(3, true), List.of(absent.retries, absent.strict));
    Limits given = read("{'retries':5,'strict':false}", Limits.class);
    assertEquals(List.of(5, false), List.of(given.retries, given.strict));
    assertRefused("{'retries':1.5}", Limits.class, "cannot hold 1.5");
  }

  @Test
  void takesOtherSpellingsOfTheSameValue() {
    assertEquals(20L, read("20.0", long.class));
    assertEquals(20L, read("'20'", long.class));
    assertEquals(20.0, read("20", double.class));
    assertEquals(1.2345678901234568e20, read("123456789012345680000", double.class));
    assertEquals(true, read("1", boolean.class));
    assertEquals(null, read("null", Long.class));
  }

  @Test
  void aTreeKeepsItsDigits() {
    assertEquals(
        "[19.99,1.123456789012345678,null]",
        read("[19.99,1.123456789012345678,null]", JsonNode.class).toString());
  }

  @Test
  void findsARenamedField() {
    byte[] stored = json("[{'id':'a','cents':5}]");
    assertThrows(
        IllegalArgumentException.class,
        () -> ReadValue.of(stored, Renamed[].class).checkNoneIsRenamed());
    for (Class<?> type : List.of(Aliased[].class, NewOrder[].class)) {
      ReadValue.of(stored, type).checkNoneIsRenamed();
    }
  }

  @Test
  void anUpdateKeepsTheFieldsOfNewerCode() {
    byte[] stored =
        json(
            "{'first':{'id':'a','cents':1,'tax':0.10},'others':[{'id':'b','cents':2,'x':1},{'id':'c','cents':3,'x':2}],'y':[3]}");
    Orders next = new Orders(new Order("a", 9), List.of(new Order("c", 3), new Order("d", 4)));
    assertEquals(
        "{'first':{'id':'a','cents':9,'tax':0.10},'others':[{'id':'c','cents':3,'x':2},{'id':'d','cents':4}],'y':[3]}",
        new String(MemoryUpdates.writeOver(stored, Orders.class, next), UTF_8).replace('"', '\''));
  }

  @Test
  void anUpdateDoesNotBringAnAliasBack() {
    Aliased next = new Aliased("a", 9);
    byte[] written = MemoryUpdates.writeOver(json("{'id':'a','cents':1}"), Aliased.class, next);
    assertEquals(next, MeshJson.read(written, Aliased.class));
  }

  record Attachment(Bytes content, List<Bytes> parts) {}

  @Test
  void keepsBytesInTheFormOfAnArray() {
    Attachment sent =
        new Attachment(
            Bytes.utf8("-hi-").slice(1, 2), List.of(Bytes.EMPTY, Bytes.wrap(new byte[] {-1, 0})));
    byte[] json = MeshJson.write(sent);

    assertEquals("{\"content\":\"aGk=\",\"parts\":[\"\",\"/wA=\"]}", Bytes.wrap(json).asUtf8());
    assertEquals(sent, MeshJson.read(json, Attachment.class));
    assertEquals(sent.content(), MeshJson.read(MeshJson.write(new byte[] {'h', 'i'}), Bytes.class));
  }
}
