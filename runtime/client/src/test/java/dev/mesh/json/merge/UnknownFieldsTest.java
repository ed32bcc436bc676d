package dev.mesh.json.merge;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import dev.mesh.json.MeshJson;
import dev.mesh.json.roundtrip.ReadValue;
import dev.mesh.json.roundtrip.WrittenValue;
import dev.mesh.release05.Origins;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Which object gets the fields that old code does not know. */
class UnknownFieldsTest {
  private static final int SEEDS = Integer.getInteger("mesh.values.seeds", 300);

  /** Returns the next JSON, and the paths of its losses and doubts. */
  private static <T> String update(String stored, Class<T> type, UnaryOperator<T> change) {
    byte[] json = stored.replace('\'', '"').getBytes(UTF_8);
    UnknownFields unknown = new UnknownFields(Origins::match);
    T old = MeshJson.read(json, type);
    unknown.remember(json, old, type);
    Optional<Type> known = Optional.of(type);
    UnknownFields.Next next =
        unknown.writeOver(json, known, change.apply(old), known, WrittenValue.Classes.KEPT);
    return next.bytes().asUtf8().strip().replace('"', '\'')
        + Stream.concat(next.losses().stream(), next.doubts().stream())
            .map(it -> " " + it.path())
            .collect(Collectors.joining());
  }

  record A(int a) {}

  record Two(@JsonProperty("f") A from, A t) {}

  record Many(List<A> l) {}

  record Bag(Set<A> s) {}

  record ByKey(Map<Integer, A> m) {}

  @Test
  void aChangedCopyIsUncertain() {
    String two = "{'f':{'a':1,'x':1},'t':{'a':2,'x':2}}";
    assertEquals(
        "{'f':{'a':9,'x':1},'t':{'a':2,'x':2}} f.x",
        update(two, Two.class, it -> new Two(new A(9), it.t())));
    assertEquals(
        "{'l':[{'a':9}]} l[]",
        update("{'l':[{'a':1,'x':1}]}", Many.class, it -> new Many(List.of(new A(9)))));
  }

  @Test
  void anUnchangedCopyIsCertainUnlessEqualObjectsDiffer() {
    assertEquals(
        "{'f':{'a':2,'x':2},'t':{'a':1,'x':1}}",
        update(
            "{'f':{'a':1,'x':1},'t':{'a':2,'x':2}}", Two.class, it -> new Two(new A(2), new A(1))));
    assertEquals(
        "{'l':[{'a':1}]} l[]",
        update(
            "{'l':[{'a':1,'x':1},{'a':1,'x':2}]}", Many.class, it -> new Many(List.of(new A(1)))));
  }

  @Test
  void fieldsFollowAKeyAndTheElementOfASet() {
    assertEquals(
        "{'m':{'2':{'a':5,'x':2}}}",
        update("{'m':{'2':{'a':1,'x':2}}}", ByKey.class, it -> new ByKey(Map.of(2, new A(5)))));
    assertEquals(
        "{'s':[{'a':1,'x':1},{'a':2,'x':2}]}",
        update(
            "{'s':[{'a':2,'x':2},{'a':1,'x':1}]}", Bag.class, it -> new Bag(Set.copyOf(it.s()))));
  }

  record Line(String sku, int n) {}

  record Lines(Map<String, Line> m) {}

  private static String put(String stored, Map<String, Line> next) {
    return update("{'m':{%s}}".formatted(stored), Lines.class, it -> new Lines(next));
  }

  @Test
  void aKeyDecidesOnlyIfNoOtherObjectResemblesTheNewOneAsMuch() {
    String both = "'a':{'sku':'x','n':1,'off':5},'b':{'sku':'y','n':2,'off':7}";
    assertEquals("{'m':{'a':{'sku':'x','n':3,'off':5}}}", put(both, Map.of("a", new Line("x", 3))));
    assertEquals("{'m':{'a':{'sku':'y','n':3}}} m.a", put(both, Map.of("a", new Line("y", 3))));
    assertEquals(
        "{'m':{'a':{'sku':'x','n':2,'off':5}}} m.a", put(both, Map.of("a", new Line("x", 2))));
    assertEquals("{'m':{'c':{'sku':'x','n':3}}} m.c", put(both, Map.of("c", new Line("x", 3))));
    assertEquals(
        "{'m':{'a':{'sku':'y','n':3,'off':5}}}",
        put(both.replace('7', '5'), Map.of("a", new Line("y", 3))));
  }

  @Test
  void aNewObjectUnderTheKeyOfOneThatHasMovedIsUncertain() {
    String stored = "{'m':{'a':{'sku':'x','n':1,'off':5}}}";
    Line other = new Line("z", 9);
    String moved =
        update(stored, Lines.class, it -> new Lines(Map.of("a", other, "b", it.m().get("a"))));
    assertTrue(moved.endsWith(" m.a"), moved);
    String copied =
        update(stored, Lines.class, it -> new Lines(Map.of("a", other, "b", new Line("x", 2))));
    assertTrue(copied.endsWith(" m.b"), copied);
  }

  record ByLine(Map<A, A> m) {}

  record Counts(Map<A, Integer> m) {}

  @Test
  void aRecordAsAKeyKeepsItsFieldsAndThoseOfItsValue() {
    String stored = "{'m':{'{\\'a\\':1,\\'x\\':5.10}':{'a':%d,'x':2}}}";
    assertEquals(
        stored.formatted(3),
        update(stored.formatted(2), ByLine.class, it -> new ByLine(Map.of(new A(1), new A(3)))));
    byte[] zero =
        MeshJson.write(Map.of("m", Map.of("{\"a\":1,\"x\":1}", 1, "{\"a\":2,\"x\":1}", 0)));
    assertEquals(Optional.empty(), ReadValue.of(zero, Counts.class).mismatch());
  }

  @Test
  void elementsThatDifferOnlyInAnUnknownFieldAreUncertain() {
    assertEquals("{'s':[{'a':1}]} s", update("{'s':[{'a':1},{'a':1,'x':2}]}", Bag.class, it -> it));
    assertEquals(
        "{'s':[{'a':1,'x':2}]}",
        update("{'s':[{'a':1,'x':2},{'a':1,'x':2}]}", Bag.class, it -> it));
  }

  record Boxes(Set<Two> s) {}

  @Test
  void eachElementOfALargeOrNestedSetKeepsItsOwnFields() {
    String large = update(setOf(1_000, "{'a':%1$d,'x':%1$d}"), Bag.class, it -> it);
    IntStream.range(0, 1_000)
        .forEach(it -> assertTrue(large.contains("{'a':%1$d,'x':%1$d}".formatted(it))));
    String nested = update(setOf(9, "{'f':{'a':%1$d},'t':null,'x':%1$d}"), Boxes.class, it -> it);
    IntStream.range(0, 9)
        .forEach(it -> assertTrue(nested.contains("{'a':%1$d},'t':null,'x':%1$d}".formatted(it))));
  }

  private static String setOf(int size, String element) {
    return IntStream.range(0, size)
        .mapToObj(it -> element.formatted(size - 1 - it))
        .collect(Collectors.joining(",", "{'s':[", "]}"));
  }

  @JsonTypeInfo(use = JsonTypeInfo.Id.SIMPLE_NAME)
  @JsonSubTypes({@JsonSubTypes.Type(Card.class), @JsonSubTypes.Type(Cash.class)})
  sealed interface Payment {}

  record Card(int n) implements Payment {}

  record Cash(int n) implements Payment {}

  record Paid(Payment p) {}

  @Test
  void anotherClassGetsNoFields() {
    assertEquals(
        "{'p':{'@type':'Cash','n':1}}",
        update("{'p':{'@type':'Card','n':1,'fee':5}}", Paid.class, it -> new Paid(new Cash(1))));
  }

  record Aliased(@JsonAlias("old") int a) {}

  record Created(int a) {
    @JsonCreator
    static Created of(Map<String, Integer> fields) {
      return new Created(fields.getOrDefault("a", fields.get("old")));
    }
  }

  record Renamed(Aliased one, Created other, A third) {}

  @Test
  void aFieldThatTheTypeConsumesIsDropped() {
    assertEquals(
        "{'one':{'a':1},'other':{'a':7},'third':{'a':1,'old':3}}",
        update(
            "{'one':{'old':1},'other':{'old':2},'third':{'a':1,'old':3}}",
            Renamed.class,
            it -> new Renamed(new Aliased(1), new Created(7), it.third())));
  }

  @Test
  void numbersKeepTheirText() {
    String kept = "'x':[10.50,1e3,-0.0,0.00000001,12345678901234567890123]}";
    assertEquals("{'a':2," + kept, update("{'a':1," + kept, A.class, it -> new A(2)));
  }

  static final class Item {
    public int n;
  }

  record Cart(Item first, List<Item> list, Map<String, Item> map) {}

  record NewItem(int n, Integer tag) {}

  record NewCart(NewItem first, List<NewItem> list, Map<String, NewItem> map) {}

  /** Old code moves, changes and removes items that look alike, and sets its state three times. */
  @Test
  void fieldsFollowTheObjectsThatWereRead() {
    Optional<Type> type = Optional.of(Cart.class);
    for (int seed = 1; seed <= SEEDS; seed++) {
      Random random = new Random(new Random(seed).nextLong());
      List<NewItem> drawn =
          Stream.iterate(1, it -> it + 1)
              .limit(7)
              .map(it -> new NewItem(random.nextInt(2), it))
              .toList();
      byte[] json = MeshJson.write(newCartOf(drawn));
      UnknownFields unknown = new UnknownFields(Origins::match);
      Cart read = MeshJson.read(json, Cart.class);
      unknown.remember(json, read, Cart.class);
      List<Item> items = new ArrayList<>(List.of(read.first(), read.map().get("k")));
      items.addAll(read.list());
      IdentityHashMap<Item, Integer> tags = new IdentityHashMap<>();
      items.forEach(it -> tags.put(it, tags.size() + 1));
      for (int round = 0; round < 3; round++) {
        if (random.nextBoolean()) {
          unknown.remember(json, MeshJson.read(json, Cart.class), Cart.class);
        }
        Collections.shuffle(items, random);
        items.get(random.nextInt(items.size())).n = random.nextInt(3);
        if (random.nextBoolean()) {
          items.remove(0);
        } else {
          items.add(new Item());
        }
        // A new item in a property or under a key would inherit.
        items.sort((one, other) -> Boolean.compare(tags.containsKey(other), tags.containsKey(one)));
        Cart cart =
            new Cart(
                items.get(0),
                List.copyOf(items.subList(2, items.size())),
                Map.of("k", items.get(1)));
        UnknownFields.Next next =
            unknown.writeOver(json, type, cart, type, WrittenValue.Classes.KEPT);
        json = next.bytes().toArray();
        assertEquals(
            newCartOf(items.stream().map(it -> new NewItem(it.n, tags.get(it))).toList()),
            MeshJson.read(json, NewCart.class),
            "seed " + seed);
        assertEquals(List.of(), next.doubts(), "seed " + seed);
      }
    }
  }

  private static NewCart newCartOf(List<NewItem> items) {
    return new NewCart(items.get(0), items.subList(2, items.size()), Map.of("k", items.get(1)));
  }

  sealed interface Door {}

  record Open(A by, int minutes) implements Door {}

  record Shut(A by) implements Door {}

  private static String setWithoutReading(String stored, Object value) {
    byte[] json = stored.replace('\'', '"').getBytes(UTF_8);
    UnknownFields.Next next =
        new UnknownFields(Origins::match)
            .writeOver(json, Optional.empty(), value, Optional.empty(), WrittenValue.Classes.KEPT);
    assertEquals(List.of(), next.doubts());
    return next.bytes().asUtf8().strip().replace('"', '\'');
  }

  @Test
  void aSubtypeNeverGetsTheFieldsOfAnother() {
    Shut shut = new Shut(new A(1));
    String json = "{'by':{'a':1}}";
    for (String old : List.of("{'by':{'a':1},'minutes':5}", "{'by':{'a':1},'ofNewSubtype':5}")) {
      assertEquals(json, setWithoutReading(old, shut));
      assertEquals("[" + json + "]", setWithoutReading("[" + old + "]", List.of(shut)));
      assertEquals("{'k':" + json + "}", setWithoutReading("{'k':" + old + "}", Map.of("k", shut)));
    }
    assertEquals("{'by':{'a':1,'x':2}}", setWithoutReading("{'by':{'a':1,'x':2}}", shut));
  }
}
