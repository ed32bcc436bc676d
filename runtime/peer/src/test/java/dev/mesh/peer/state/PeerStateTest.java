package dev.mesh.peer.state;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.events.PeerMode;
import dev.mesh.peer.state.PeerState.Condition;
import dev.mesh.peer.state.PeerUpdate.ConditionChanged;
import dev.mesh.protocols.PeerId;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class PeerStateTest {
  private Optional<String> diskFullReason = Optional.empty();

  private final PeerUpdates updates = new PeerUpdates(new PeerId("a"), 1, () -> diskFullReason);

  @Test
  void isReadOnlyWhileTheDiskIsFull() {
    PeerState state = updates.state();
    updates.publish(new ConditionChanged(PeerMode.NORMAL, ""));
    diskFullReason = Optional.of("the disk is full");
    assertEquals(new Condition(PeerMode.READ_ONLY, "the disk is full"), state.condition());
    assertEquals(Optional.of("this peer is read-only: the disk is full"), state.refusal());
    diskFullReason = Optional.empty();
    assertEquals(new Condition(PeerMode.NORMAL, ""), state.condition());
    assertEquals(Optional.empty(), state.refusal());
  }
}
