package dev.mesh.testkit.values;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.testkit.workflow.WorkflowKit;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Steps;
import dev.mesh.workflow.Workflows;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/** The declared type decides what an exact kind stores, and only identity keeps unknown fields. */
class ExactValuesTest {
  record Item(int n) {}

  record Cart(Map<String, Item> items) {}

  static class User {
    public String name = "Ada";
  }

  static class Account extends User {
    public String password = "secret";
  }

  /** Changes a cart that newer code has stored, and returns its JSON. */
  private static String update(BiConsumer<Cart, Steps> change) {
    Workflows flows = WorkflowKit.create().workflows();
    Kind<Boolean, String> kind = Kind.of("cart", Boolean.class, String.class).exact();
    flows.handle(
        kind,
        (isOld, steps) -> {
          if (isOld) {
            change.accept(steps.keyState(Cart.class).orElseThrow(), steps);
          } else {
            steps.setKeyState(
                "{\"items\":{\"a\":{\"n\":1,\"x\":2}},\"top\":3}".getBytes(StandardCharsets.UTF_8));
          }
          return new String(steps.keyState(byte[].class).orElseThrow(), StandardCharsets.UTF_8);
        });
    flows.start(kind.task(false).key("k")).result();
    return flows.start(kind.task(true).key("k")).result().strip().replace("\"", "");
  }

  private static void assertFails(String words, Executable call) {
    String message = assertThrows(Throwable.class, call).getMessage();
    assertTrue(message.contains(words), message);
  }

  @Test
  void unknownFieldsStayWithTheTopAndWithTheObjectsThatWereRead() {
    assertEquals(
        "{items:{a:{n:1},b:{n:1,x:2}},top:3}",
        update((cart, steps) ->
            steps.setKeyState(new Cart(Map.of("a", new Item(1), "b", cart.items().get("a"))))));
    assertEquals(
        "{items:{},top:3}", update((cart, steps) -> steps.setKeyState(new Cart(Map.of()))));
  }

  @Test
  void aCopyIsAWrongVersionAlsoInALaterWriteUnlessTheStateWasRemoved() {
    BiConsumer<Cart, Steps> copy =
        (cart, steps) -> steps.setKeyState(new Cart(Map.of("a", new Item(1))));
    BiConsumer<Cart, Steps> empty = (cart, steps) -> steps.setKeyState(new Cart(Map.of()));
    BiConsumer<Cart, Steps> remove = (cart, steps) -> steps.setKeyState(null);
    assertFails("items.a.x", () -> update(copy));
    assertFails("items.a.x", () -> update(empty.andThen(copy)));
    assertEquals("{items:{a:{n:1}}}", update(empty.andThen(remove).andThen(copy)));
  }

  @Test
  void refusesAnUndeclaredSubclass() {
    Kind<User, User> kind = Kind.of("user", User.class, User.class).exact();
    Workflows flows = WorkflowKit.create().workflows();
    flows.handle(kind, (user, steps) -> new Account());
    assertFails("a sealed type", () -> kind.task(new Account()));
    assertFails("a sealed type", () -> flows.start(kind.task(new User())).result());
  }
}
