package dev.mesh;

import dev.mesh.callbacks.Callbacks;
import dev.mesh.callbacks.Facade;
import dev.mesh.decision.Decisions;
import dev.mesh.gossip.MeshGossip;
import dev.mesh.lock.Election;
import dev.mesh.lock.Lease;
import dev.mesh.lock.Locks;
import dev.mesh.lock.MeshLock;
import dev.mesh.lock.Session;
import dev.mesh.memory.Memory;
import dev.mesh.statemachine.Replicated;
import dev.mesh.task.TaskClaims;
import dev.mesh.task.Tasks;
import java.util.List;

/**
 * Lists the services that {@link Mesh} wraps, so that their stages complete on callback threads.
 */
final class MeshFacade {
  static final Facade FACADE =
      new Facade(
          Callbacks.SHARED,
          List.of(
              Tasks.class,
              TaskClaims.class,
              Memory.class,
              Locks.class,
              MeshLock.class,
              Election.class,
              Lease.class,
              Session.class,
              Decisions.class,
              MeshGossip.class,
              Replicated.class),
          MeshFacade::isCalledOnItsLoop,
          it -> it instanceof MeshLock || it instanceof Election);

  private MeshFacade() {}

  /** Keeps the promise of {@link Replicated#loop}. */
  private static boolean isCalledOnItsLoop(Object service) {
    return service instanceof Replicated group && group.loop().next().inEventLoop();
  }
}
