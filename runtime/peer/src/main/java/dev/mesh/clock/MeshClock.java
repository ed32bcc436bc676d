package dev.mesh.clock;

import dev.mesh.persistence.Extensions;
import dev.mesh.persistence.ReplicatedLogExtension;
import dev.mesh.protocols.clock.MeshTime;
import dev.mesh.protocols.clock.OwnClocks;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;

/**
 * Mesh time: the time that a majority of the registered peers agrees on. Use it for points in time,
 * and {@link #monotonicMillis} for waits.
 *
 * <p>Mesh time can jump in both directions: a mesh of one follows its own clock, and so does a peer
 * that has not {@linkplain #isSettled settled}. A Pekko extension; thread-safe, and reads take no
 * lock.
 */
public final class MeshClock implements InstantSource, Extension {
  private static final AbstractExtensionId<MeshClock> ID = Extensions.classic(MeshClock::create);

  private final List<Runnable> waiting = new ArrayList<>();
  private volatile MeshTime time = MeshTime.UNSETTLED;

  private MeshClock() {}

  public static MeshClock get(ClassicActorSystemProvider system) {
    return ID.get(system);
  }

  /** Reads the monotonic clock of this process. Only differences have a meaning. */
  public static long monotonicMillis() {
    return Math.floorDiv(System.nanoTime(), 1_000_000);
  }

  /** Reads both clocks of this process. */
  public static OwnClocks ownClocks() {
    return new OwnClocks(monotonicMillis(), System.currentTimeMillis());
  }

  @Override
  public long millis() {
    return time.millisAt(monotonicMillis(), System.currentTimeMillis());
  }

  @Override
  public Instant instant() {
    return Instant.ofEpochMilli(millis());
  }

  /**
   * Returns whether this peer has heard the clocks of a majority since it started. Nothing may
   * expire before. A peer serves only once this is true.
   */
  public boolean isSettled() {
    return time.isSettled();
  }

  /** Runs a short action once the clock has settled; at once if it has. */
  public synchronized void whenSettled(Runnable action) {
    if (isSettled()) {
      action.run();
    } else {
      waiting.add(action);
    }
  }

  /** Returns the latest result of comparing the clocks. */
  public MeshTime time() {
    return time;
  }

  /**
   * Takes a new result. Ignores an unsettled one, which a restarted heartbeat actor begins with.
   */
  public synchronized void update(MeshTime result) {
    if (result.isSettled()) {
      time = result;
      waiting.forEach(Runnable::run);
      waiting.clear();
    }
  }

  private static MeshClock create(ExtendedActorSystem system) {
    MeshClock clock = new MeshClock();
    ReplicatedLogExtension.get(system).useClock(clock); // for the timestamps of events
    return clock;
  }
}
