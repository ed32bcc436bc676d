package dev.mesh.pekko;

import dev.mesh.Mesh;
import dev.mesh.failures.Failures;
import dev.mesh.persistence.Extensions;
import dev.mesh.task.TasksException;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;
import org.apache.pekko.actor.typed.ExtensionId;
import org.apache.pekko.stream.KillSwitches;
import org.apache.pekko.stream.SharedKillSwitch;
import org.apache.pekko.stream.javadsl.Flow;

/**
 * Fails the streams of a peer that will never take a write again: it has ended, has failed, or must
 * be replaced. All streams of a peer share one switch, so an ended stream leaves nothing behind.
 */
final class PeerEnd implements Extension {
  private static final ExtensionId<PeerEnd> ID = Extensions.typed(PeerEnd::new);

  private final SharedKillSwitch streams = KillSwitches.shared("mesh-peer-end");

  private PeerEnd(ActorSystem<?> system) {
    Mesh mesh = Mesh.get(system);
    mesh.failed()
        .thenApply(cause -> "this peer has failed: " + Failures.describe(cause))
        .exceptionally(Failures::describe)
        .thenAccept(this::abort);
    mesh.mustBeReplaced().thenAccept(why -> abort("this peer must be replaced: " + why));
  }

  static <T> Flow<T, T, NotUsed> failing(Mesh mesh) {
    return Flow.<T>create().via(mesh.system().registerExtension(ID).streams.flow());
  }

  private void abort(String why) {
    streams.abort(failure(why));
  }

  static TasksException failure(String why) {
    return new TasksException(
        TasksException.Code.UNAVAILABLE,
        why + "; run the stream again at a working peer, with the same ids",
        false);
  }
}
