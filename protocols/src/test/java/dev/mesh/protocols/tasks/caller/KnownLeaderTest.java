package dev.mesh.protocols.tasks.caller;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.PeerId;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class KnownLeaderTest {
  private static final PeerId A = new PeerId("a");
  private static final PeerId B = new PeerId("b");
  private static final PeerId C = new PeerId("c");

  private final KnownLeader leader = new KnownLeader();

  @Test
  void triesTheNamedPeerFirstAndThenEachMember() {
    leader.update(A, 1);
    leader.deniedBy(A, Optional.of(C));
    assertEquals(Optional.empty(), leader.get());
    for (PeerId next : List.of(C, B, A)) {
      assertTrue(leader.tryNext(List.of(A, B)));
      assertEquals(Optional.of(next), leader.get());
    }
    assertFalse(leader.tryNext(List.of()));
    assertEquals(Optional.of(A), leader.get());
  }

  @Test
  void keepsTheLeaderWhenAnotherPeerDeniesBeingLeader() {
    leader.update(A, 1);
    leader.deniedBy(B, Optional.of(C));
    assertEquals(Optional.of(A), leader.get());
  }

  @Test
  void noticesThatTheSamePeerLeadsAgain() {
    assertTrue(leader.update(A, 1));
    assertFalse(leader.update(A, 1));
    assertTrue(leader.update(A, 2));
  }

  @Test
  void ignoresAnEarlierLeader() {
    leader.update(B, 2);
    assertFalse(leader.update(A, 1));
    assertEquals(Optional.of(B), leader.get());
    assertTrue(leader.isOutdated(1));
    assertFalse(leader.isOutdated(2));
  }

  @Test
  void onlyAPeerWithoutAReplicaReplacesADeadLeader() {
    leader.update(A, 1);
    assertFalse(leader.seek(C, List.of(A, B), Set.of(A, B, C)));
    assertFalse(leader.seek(B, List.of(A, B), Set.of(B, C)));
    assertTrue(leader.seek(C, List.of(A, B), Set.of(B, C)));
    assertEquals(Optional.of(B), leader.get());
  }
}
