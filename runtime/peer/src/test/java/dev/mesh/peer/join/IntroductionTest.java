package dev.mesh.peer.join;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.peer.join.JoinActor.Introduction;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class IntroductionTest {
  private static final JoinTerms B =
      new JoinTerms(
          "b:1",
          "mesh",
          "mesh",
          Optional.empty(),
          true,
          JoinTerms.Kind.LAUNCHED,
          Map.of(),
          Optional.empty());

  @Test
  void tellsSwappedNamesFromAMisspeltSeed() {
    assertTrue(new Introduction(B, "a:1").isFromOtherOf(List.of("a:1", "b:1")));
    assertFalse(new Introduction(B, "alias:1").isFromOtherOf(List.of("a:1", "alias:1")));
    assertFalse(new Introduction(B, "b:1").isFromOtherOf(List.of("a:1", "b:1")));
  }
}
