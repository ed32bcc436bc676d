package dev.mesh.groups;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.mesh.groups.calls.CallFrame;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import java.util.List;
import org.apache.pekko.actor.testkit.typed.Effect;
import org.apache.pekko.actor.testkit.typed.javadsl.BehaviorTestKit;
import org.junit.jupiter.api.Test;

class LinkedCallsTest {
  private final BehaviorTestKit<LinkedCalls.Command> calls =
      BehaviorTestKit.create(
          LinkedCalls.create(
              new LinkedCalls.Streams((peer, frame) -> true, (peer, frame) -> {}),
              new ReplicaProxy()));

  @Test
  void stopsTheReplyActorsOfSilentPeersUntilTheyCallAgain() {
    calls.getAllEffects();
    readFrom("silent");
    String silent = calls.expectEffectClass(Effect.SpawnedAnonymous.class).ref().path().name();
    readFrom("busy");
    calls.expectEffectClass(Effect.SpawnedAnonymous.class);
    calls.run(new LinkedCalls.Sweep());
    readFrom("busy");
    assertFalse(calls.hasEffects());

    calls.run(new LinkedCalls.Sweep());
    assertEquals(List.of(new Effect.Stopped(silent)), calls.getAllEffects());

    readFrom("silent");
    calls.expectEffectClass(Effect.SpawnedAnonymous.class);
  }

  private void readFrom(String peer) {
    CallFrame frame = new CallFrame(GroupId.META, 1, new CallFrame.Reads(List.of(1L)));
    calls.run(new LinkedCalls.Received(new PeerId(peer), frame));
  }
}
