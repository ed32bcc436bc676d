package dev.mesh.task.replay.flow;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class TypeShapeTest {
  record Before(int id, int cents) {}

  record Coupon(String code) {}

  record Wider(int id, Coupon coupon, int cents) {}

  record Renamed(int id, int price, Coupon coupon) {}

  @Test
  void findsAnAddedFieldFromTheBareHashOfRelease04() {
    String noted = TypeShape.of(Before.class).hash();
    assertTrue(TypeShape.of(Wider.class).isExtensionOf(noted));
    assertFalse(TypeShape.of(Renamed.class).isExtensionOf(noted));
  }
}
