package dev.mesh.peer.operations;

import static dev.mesh.peer.operations.Replicas.A;
import static dev.mesh.peer.operations.Replicas.B;
import static dev.mesh.peer.operations.Replicas.C;
import static dev.mesh.peer.operations.Replicas.LEDGER;
import static dev.mesh.peer.operations.Replicas.MESH;
import static dev.mesh.peer.operations.Replicas.faulty;
import static dev.mesh.peer.operations.Replicas.leaderless;
import static dev.mesh.peer.operations.Replicas.running;
import static dev.mesh.peer.operations.Replicas.silent;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.groups.admin.GroupOverview.Member;
import dev.mesh.groups.calls.GroupChangeException;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.directory.Discard;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class DiscardCheckTest {
  private static final Discard AT_7 = new Discard(LEDGER, 7, "t");

  private static Discard discard(Directory mesh, Member... members) {
    return DiscardCheck.discardOf("t", mesh, List.of(leaderless(members))).orElseThrow();
  }

  private static void assertRefused(String part, Directory mesh, Member... members) {
    String why =
        assertThrows(GroupChangeException.class, () -> discard(mesh, members)).getMessage();
    assertTrue(why.contains(part), why);
  }

  @Test
  void discardsBeforeTheEntryThatHasFailed() {
    assertEquals(AT_7, discard(MESH, faulty(A, 7), running(B, 6), silent(C)));
  }

  @Test
  void discardsATaskAgainAtALaterEntryWhileAReplicaLags() {
    assertEquals(
        new Discard(LEDGER, 9, "t"),
        discard(MESH.next(List.of(AT_7)), faulty(A, 7), faulty(B, 9), faulty(C, 9)));
  }

  @Test
  void answersARepeatedCommandAlike() {
    assertEquals(
        AT_7, discard(MESH.next(List.of(AT_7)), running(A, 9), running(B, 9), running(C, 9)));
    assertEquals(
        AT_7, discard(MESH.next(List.of(AT_7)), running(A, 9), running(B, 9), faulty(C, 7)));
  }

  @Test
  void findsNoneForATaskThatHasStoppedNothing() {
    assertEquals(
        Optional.empty(),
        DiscardCheck.discardOf("t", MESH, List.of(leaderless(running(A, 9), running(B, 9)))));
  }

  @Test
  void refusesIfAnotherReplicaHasOrMayHaveAppliedTheEntry() {
    assertRefused("have applied entry 7", MESH, faulty(A, 7), faulty(B, 7), running(C, 7));
    assertRefused("only 1 of 3 replicas", MESH, faulty(A, 7), silent(B), silent(C));
  }

  @Test
  void refusesBelowItsLevel() {
    assertRefused(
        "mesh upgrade --release", MESH.startingAt(1), faulty(A, 7), faulty(B, 7), faulty(C, 7));
  }
}
