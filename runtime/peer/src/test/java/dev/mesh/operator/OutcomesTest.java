package dev.mesh.operator;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.ForgetImpact;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class OutcomesTest {
  private static final PeerId LOST = PeerId.of("b", 1);
  private static final String CONTINUES = "the mesh continues without " + LOST.value();
  private static final String TOKENS = "; fencing tokens and versions go on above the lost ones";

  @Test
  void warnsOfRepeatedTokensIfForgottenPeersTakeWritesWithThem() {
    List<GroupId> third = List.of(new GroupId(3));
    assertEquals(
        CONTINUES + "; the last writes may be lost in Raft group 3" + TOKENS,
        message(third, List.of()));
    assertEquals(
        CONTINUES + "; all data is lost in Raft group 3" + TOKENS, message(List.of(), third));
    assertEquals(CONTINUES, message(List.of(), List.of()));
  }

  private static String message(List<GroupId> incomplete, List<GroupId> empty) {
    return Outcomes.forgotten(Set.of(LOST), new ForgetImpact(incomplete, empty)).message();
  }
}
