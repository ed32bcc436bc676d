package dev.mesh.json.roundtrip;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import dev.mesh.json.MeshJson;
import dev.mesh.json.merge.UnknownFields;
import dev.mesh.protocols.Bytes;
import dev.mesh.release05.Origins;
import java.io.File;
import java.lang.reflect.Type;
import java.math.BigInteger;
import java.net.URI;
import java.nio.file.Path;
import java.sql.Timestamp;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.Period;
import java.time.YearMonth;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Currency;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Real classes, and the forms and orders that release 0.4 had. */
class WrittenValueTest {
  private static WrittenValue write(Object value, Type type) {
    return WrittenValue.of(value, Optional.of(type), WrittenValue.Classes.LOST);
  }

  /** Returns the JSON of a value that has no loss. */
  private static String whole(Object value, Type type) {
    WrittenValue written = write(value, type);
    assertEquals(Optional.empty(), written.loss(), value.getClass().getName());
    return written.bytes().asUtf8().replace('"', '\'');
  }

  private static String lossOf(Object value) {
    Loss loss = write(value, value.getClass()).loss().orElseThrow();
    return loss.weight() + " " + loss.path();
  }

  private static byte[] json(String text) {
    return text.replace('\'', '"').getBytes(UTF_8);
  }

  @Test
  void wellKnownClassesTravel() {
    for (Object it :
        List.of(
            URI.create("https://example.org/a?b"),
            new File("/a"),
            Locale.CANADA_FRENCH,
            Currency.getInstance("EUR"),
            YearMonth.of(2027, 1),
            Period.ofDays(3),
            LocalDateTime.of(2027, 1, 2, 3, 4, 5, 6),
            OffsetDateTime.parse("2027-01-02T03:04:05+01:00"),
            new Timestamp(1_000),
            BigInteger.TEN.pow(30),
            new AtomicLong(5),
            new int[] {1, 2},
            Bytes.utf8("a"),
            JsonNodeFactory.instance.objectNode().put("a", 5L))) {
      whole(it, it.getClass());
    }
    whole(Path.of("/a"), Path.class);
    whole(ZoneId.of("Europe/Berlin"), ZoneId.class);
  }

  record Hook(String id, JsonNode body) {}

  @Test
  void aTreeOfJackson3Travels() {
    JsonNode body = JsonMapper.shared().readTree(json("{'amount':4200,'tax':[0.19,null,'a']}"));
    String json = whole(new Hook("h", body), Hook.class);
    assertEquals("{'id':'h','body':{'amount':4200,'tax':[0.19,null,'a']}}", json);
    assertEquals(body, MeshJson.read(json(json), Hook.class).body());
  }

  static final class Money {
    private final long cents;
    private final String currency;

    public Money(long cents, String currency) {
      this.cents = cents;
      this.currency = currency;
    }

    public long cents() {
      return cents;
    }

    public String getCurrency() {
      return currency;
    }
  }

  @Test
  void aFluentAccessorOfAConstructorsFieldTravels() {
    assertEquals("{'cents':4200,'currency':'EUR'}", whole(new Money(4200, "EUR"), Money.class));
  }

  record Sku(String code) {}

  record Cell(int row, int column) {}

  record Named(String name) {
    @Override
    public String toString() {
      return name;
    }
  }

  record Stock(Map<Sku, Integer> skus, Map<Cell, Integer> cells, Map<Named, Integer> named) {}

  @Test
  void recordsTravelAsKeys() {
    Stock stock =
        new Stock(Map.of(new Sku("a"), 1), Map.of(new Cell(1, 2), 2), Map.of(new Named("b"), 3));
    assertEquals(
        "{'skus':{'a':1},'cells':{'{\\'row\\':1,\\'column\\':2}':2},'named':{'b':3}}",
        whole(stock, Stock.class));
  }

  static class Animal {
    public String name = "a";
  }

  static final class Dog extends Animal {
    public int tricks = 2;
  }

  @Test
  void aDeclaredTypeDropsNoFieldOfASubclass() {
    WrittenValue written =
        write(List.of(new Dog()), new TypeReference<List<Animal>>() {}.getType());
    assertEquals("[{\"name\":\"a\",\"tricks\":2}]", written.bytes().asUtf8());
    assertEquals("[]", written.loss().orElseThrow().path());
  }

  static final class Counter {
    public String name = "a";
    private int hidden;
    private transient int cached;
    @JsonIgnore private int ignored;

    Counter count(int step) {
      hidden += step;
      cached++;
      ignored++;
      return this;
    }

    @Override
    public String toString() {
      return hidden + " " + cached + " " + ignored;
    }
  }

  record Stamped(List<Timestamp> times) {}

  record Tags(Set<String> names) {}

  record Copied(Set<String> names) {
    Copied {
      names = Set.copyOf(names);
    }
  }

  @Test
  void namesThePathOfALoss() {
    whole(new Counter().count(0), Counter.class);
    assertEquals("CHANGE hidden", lossOf(new Counter().count(1)));
    Timestamp exact = Timestamp.from(Instant.ofEpochSecond(1, 1));
    assertEquals("CHANGE times[]", lossOf(new Stamped(List.of(exact))));
    assertEquals("CHANGE names", lossOf(new Tags(new TreeSet<>(Set.of("o", "p", "q")))));
    assertEquals("ORDER names", lossOf(new Copied(Set.of("a", "b"))));
  }

  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  record Annotated(Set<String> none, @JsonTypeInfo(use = JsonTypeInfo.Id.CLASS) Set<Animal> all) {}

  @Test
  void sortsOnlyWhatHadNoOrder() {
    assertEquals("[1,2,10,30]", whole(Set.of(30, 1, 10, 2), Set.class));
    assertEquals("{'a':1,'b':2,'c':3}", whole(Map.of("c", 3, "a", 1, "b", 2), Map.class));
    assertEquals("['p','q','o']", whole(new HashSet<>(Set.of("o", "p", "q")), Set.class));
    String annotated =
        new String(MeshJson.write(new Annotated(Set.of(), Set.of(new Dog()))), UTF_8);
    assertTrue(annotated.startsWith("{\"all\":[{\"@class\""), annotated);
  }

  /** Its hash code has the unit only if it is told so. */
  static final class Row {
    public int id;
    public TimeUnit unit;
    public boolean hashesUnit;

    @Override
    public boolean equals(Object other) {
      return other instanceof Row it && id == it.id && (!hashesUnit || unit == it.unit);
    }

    @Override
    public int hashCode() {
      return hashesUnit ? Objects.hash(id, unit) : id;
    }
  }

  private static List<Integer> idsOfRows(boolean hashesUnit) {
    List<String> rows = new ArrayList<>();
    for (int id : List.of(5, 3, 8, 1, 9, 2)) {
      rows.add("{'id':%d,'unit':'DAYS','hashesUnit':%s}".formatted(id, hashesUnit));
    }
    Set<Row> read = MeshJson.read(json("" + rows), new TypeReference<Set<Row>>() {}.getType());
    return read.stream().map(it -> it.id).toList();
  }

  @Test
  void readsASetInTheOrderOfRelease04UnlessThatVaried() {
    assertEquals(List.of(1, 2, 3, 5, 8, 9), idsOfRows(false));
    assertEquals(List.of(5, 3, 8, 1, 9, 2), idsOfRows(true));
    Set<TimeUnit> all = EnumSet.allOf(TimeUnit.class);
    Set<TimeUnit> read =
        MeshJson.read(MeshJson.write(all), new TypeReference<Set<TimeUnit>>() {}.getType());
    assertEquals(List.copyOf(all), List.copyOf(read));
  }

  record Visit(int id, Instant left) {}

  @Test
  void takesNoFieldOfAnotherElementForADefault() {
    long now = Instant.now().getEpochSecond();
    String waiting = "{'id':1,'left':null}";
    String gone = "{'id':2,'left':%d}".formatted(now);
    Type type = new TypeReference<Set<Visit>>() {}.getType();
    for (List<String> order : List.of(List.of(waiting, gone), List.of(gone, waiting))) {
      assertEquals(
          new ReadValue.Defaults(Map.of(), Optional.empty()),
          ReadValue.of(json("" + order), type).generatedDefaults());
    }
  }

  @Test
  void takesNoOtherOrderOfASetForARename() {
    Type type = new TypeReference<Set<Map<String, Integer>>>() {}.getType();
    for (String set : List.of("[{'a':1},{'b':0}]", "[{'b':0},{'a':1}]", "[{'c':0},{'a':1}]")) {
      assertEquals(Optional.empty(), ReadValue.of(json(set), type).mismatch());
    }
  }

  record Old(long cents) {}

  @Test
  void belowItsLevelAKeysStateIsWrittenAsInRelease04WithAWarning() {
    Optional<Type> type = Optional.of(Old.class);
    UnknownFields.Next next =
        new UnknownFields(Origins::match)
            .writeOver(
                json("{'cents':1,'frozen':true}"),
                type,
                new Old(2),
                type,
                WrittenValue.Classes.LOST);
    assertEquals("{\"cents\":2}", next.bytes().asUtf8());
    assertEquals("frozen", next.losses().get(0).path());
  }

  record Bids(Map<String, Integer> all) {}

  record Ranks(TreeMap<String, Integer> all) {
    Ranks {
      TreeMap<String, Integer> sorted = new TreeMap<>(Comparator.reverseOrder());
      sorted.putAll(all);
      all = sorted;
    }
  }

  @Test
  void aLostRuleOfOrderIsAChange() {
    assertEquals("CHANGE all", lossOf(new Bids(new TreeMap<>(String.CASE_INSENSITIVE_ORDER))));
    Map<String, Integer> recent = new LinkedHashMap<>(4, 1, true);
    for (String key : List.of("a", "b", "c")) {
      assertEquals("CHANGE all", lossOf(new Bids(recent)));
      recent.put(key, 1);
    }
    assertEquals("[a, b, c]", recent.keySet().toString());
    assertEquals(
        "{'all':{'c':1,'b':1,'a':1}}", whole(new Ranks(new TreeMap<>(recent)), Ranks.class));
  }

  record Asks(Queue<Integer> prices) {}

  @Test
  void aContainerThatWouldStopSortingIsAChange() {
    assertEquals("CHANGE all", lossOf(new Bids(new TreeMap<>())));
    assertEquals("CHANGE prices", lossOf(new Asks(new PriorityQueue<>())));
    whole(
        new PriorityQueue<>(List.of(5, 9, 1)),
        new TypeReference<PriorityQueue<Integer>>() {}.getType());
    // Without a declared type, the reader may declare the sorted one.
    for (Object it :
        List.of(
            new TreeMap<>(Map.of("a", 1)),
            new TreeSet<>(Set.of(1)),
            new PriorityQueue<>(Set.of(1)))) {
      assertEquals(
          Optional.empty(),
          WrittenValue.of(it, Optional.empty(), WrittenValue.Classes.KEPT).loss());
    }
  }

  /** Compares only its id. */
  static final class Entity {
    public int id;
    @JsonProperty private int version;
    private long cents;
    private String text;

    @Override
    public boolean equals(Object other) {
      return other instanceof Entity it && id == it.id;
    }

    @Override
    public int hashCode() {
      return id;
    }

    @Override
    public String toString() {
      text = text == null ? "#" + id : text;
      return text + " " + version + " " + cents;
    }
  }

  @Test
  void aHiddenFieldCountsUnlessItIsACache() {
    Entity entity = new Entity();
    assertEquals("#0 0 0", entity.toString());
    whole(entity, Entity.class);
    entity.cents = 100;
    assertEquals("CHANGE cents", lossOf(entity));
    assertFalse(ReadValue.isSame(json("{'version':1}"), json("{'version':2}"), Entity.class));
  }

  @Test
  void belowItsLevelAChildsPayloadLosesItsClassesWithAWarning() {
    WrittenValue row =
        WrittenValue.of(Map.of("n", 5L), Optional.of(Map.class), WrittenValue.Classes.KEPT);
    WrittenValue plain = WrittenValue.withoutTrailer(row.bytes());
    assertEquals("{\"n\":5}", plain.bytes().asUtf8());
    assertEquals("n", plain.loss().orElseThrow().path());
  }

  @Test
  void skipsTheWhiteSpaceOfOtherWriters() {
    for (String space : List.of("\n", " \t\n\r \t\n\r", "\t\r\n\r    ")) {
      assertEquals(Map.of("a", 1), MeshJson.read(json("{'a':1}" + space), Map.class));
    }
  }
}
