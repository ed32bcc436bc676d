package dev.mesh.recorded;

import static dev.mesh.recorded.RecordedCalls.end;
import static dev.mesh.recorded.RecordedCalls.kind;

import com.fasterxml.jackson.core.type.TypeReference;
import dev.mesh.recorded.RecordedWorkflows.Registry;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Signal;
import dev.mesh.workflow.Steps;
import java.math.BigDecimal;
import java.time.DayOfWeek;
import java.time.Instant;
import java.time.Month;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The recorded workflows for classes in rows, generated defaults, sets, and unknown fields. */
final class RecordedValues {
  record Ticket(String topic, UUID id) {
    Ticket {
      id = id == null ? UUID.randomUUID() : id;
    }
  }

  record Shift(DayOfWeek day) {}

  /** Only the order of {@code hashed} is the same in each process without the library's help. */
  record Sets(
      Set<Month> months, Set<Shift> shifts, Map<String, Integer> sizes, Set<String> hashed) {}

  record Item(String name, int count) {}

  record Cart(List<Item> items, Map<String, Item> saved, Item gift) {}

  record NewerItem(String name, int count, int discount) {}

  record NewerCart(
      List<NewerItem> items, Map<String, NewerItem> saved, NewerItem gift, String coupon) {}

  private RecordedValues() {}

  static void register(Registry registry) {
    registry.handle(kind("rows"), (_, steps) -> rows(steps));
    registry.handle(Kind.of("defaults", Ticket.class, String.class), RecordedValues::defaults);
    registry.handle(kind("sets"), (_, steps) -> sets(steps));
    registry.handle(kind("cart-newer"), RecordedValues::newerCart);
    registry.handle(kind("cart-older").onlyState(), RecordedValues::olderCart);
    registry.handle(kind("twins-newer"), RecordedValues::newerTwins);
    registry.handle(kind("twins-older"), RecordedValues::olderCart);
  }

  private static String rows(Steps steps) throws Exception {
    Map<String, Object> row =
        steps.step(
            "row",
            new TypeReference<Map<String, Object>>() {},
            () ->
                Map.of(
                    "id",
                    new UUID(0, 7),
                    "price",
                    new BigDecimal("10.50"),
                    "count",
                    5L,
                    "time",
                    Instant.EPOCH));
    return end(steps, row, row.values().stream().map(it -> it.getClass().getName()).toList());
  }

  private static String defaults(Ticket first, Steps steps) throws Exception {
    return end(
        steps,
        isKept(steps, first),
        isKept(steps, steps.signal(Signal.of("ticket", Ticket.class))));
  }

  private static boolean isKept(Steps steps, Ticket ticket) throws Exception {
    return steps.step(ticket.topic(), UUID.class, ticket::id).equals(ticket.id());
  }

  private static String sets(Steps steps) throws Exception {
    Sets sets =
        new Sets(
            new HashSet<>(List.of(Month.values())),
            Stream.of(DayOfWeek.values()).map(Shift::new).collect(Collectors.toSet()),
            Map.of("tea", 1, "jam", 2, "oil", 3, "pen", 4, "ink", 5),
            new HashSet<>(List.of("tea", "jam", "oil", "pen", "ink")));
    return end(steps, steps.step("load", Sets.class, () -> sets));
  }

  private static String newerCart(String change, Steps steps) throws Exception {
    steps.setKeyState(
        new NewerCart(
            List.of(new NewerItem("tea", 1, 10), new NewerItem("jam", 2, 20)),
            Map.of("later", new NewerItem("oil", 3, 30)),
            new NewerItem("pen", 4, 40),
            "spring"));
    return change;
  }

  /** Stores items that older code can tell apart only by their identity. */
  private static String newerTwins(String change, Steps steps) throws Exception {
    List<NewerItem> twins = List.of(new NewerItem("tea", 1, 10), new NewerItem("tea", 1, 20));
    steps.setKeyState(new NewerCart(twins, Map.of(), new NewerItem("tea", 1, 30), "spring"));
    return change;
  }

  private static String olderCart(String change, Steps steps) throws Exception {
    Cart cart = steps.keyState(Cart.class).orElseThrow();
    Item tea = cart.items().get(0);
    Item jam = cart.items().get(1);
    Cart next =
        switch (change) {
          case "moved", "rotated" -> new Cart(List.of(jam, cart.gift()), cart.saved(), tea);
          case "copied" ->
              new Cart(List.of(new Item("jam", 2), new Item("tea", 1)), cart.saved(), cart.gift());
          case "keyed" -> new Cart(cart.items(), Map.of("later", new Item("oil", 9)), cart.gift());
          case "field" -> new Cart(cart.items(), cart.saved(), new Item("pen", 9));
          case "listed" -> new Cart(List.of(new Item("tea", 9), jam), cart.saved(), cart.gift());
          case "removed" -> new Cart(List.of(jam), cart.saved(), cart.gift());
          default -> throw new IllegalArgumentException("unknown change " + change);
        };
    steps.setKeyState(next);
    return change;
  }
}
