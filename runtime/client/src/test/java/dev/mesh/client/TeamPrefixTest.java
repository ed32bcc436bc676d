package dev.mesh.client;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.task.Task;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class TeamPrefixTest {
  private static final String SECRET = "0a".repeat(32);
  private static final String RANDOM = "7c9e6679-7425-40de-944b-e07fc1f90ae7";
  private static final TeamPrefix BILLING = TeamPrefix.of(Optional.of("mesh_billing_" + SECRET));

  @Test
  void onlyTheTokenOfATeamHasAPrefix() {
    assertEquals("billing.", BILLING.text());
    for (String other : List.of("mesh_" + SECRET, "mesh_billing_short", "a_billing_" + SECRET)) {
      assertEquals("", TeamPrefix.of(Optional.of(other)).text());
    }
    assertEquals(RANDOM, TeamPrefix.of(Optional.empty()).idOfNew(RANDOM));
  }

  @Test
  void onlyAnIdThatBeginsWithAUuidGetsTheTeam() {
    assertEquals("billing." + RANDOM + ":a", BILLING.idOfNew(RANDOM + ":a"));
    for (String id : List.of("billing." + RANDOM, "shop." + RANDOM, "order-17")) {
      assertEquals(id, BILLING.idOfNew(id));
    }
    Task keyed = Task.of("echo").key("billing.ada");
    assertEquals(keyed, BILLING.named(keyed));
  }
}
