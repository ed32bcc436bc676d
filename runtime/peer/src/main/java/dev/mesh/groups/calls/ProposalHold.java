package dev.mesh.groups.calls;

import dev.mesh.persistence.Extensions;
import dev.mesh.persistence.OpenCalls;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;
import org.apache.pekko.actor.typed.ExtensionId;

/**
 * Makes this peer's leaders keep new commands out of their logs for a moment, so that a backup
 * finds all groups at one instant. The commands wait, within the bounds of their callers; reads and
 * heartbeats go on. A Pekko extension; thread-safe.
 */
public final class ProposalHold implements Extension {
  private static final ExtensionId<ProposalHold> ID =
      Extensions.typed(system -> new ProposalHold(OpenCalls.get(system)));

  private final OpenCalls calls;
  private final Set<Runnable> waiting = new HashSet<>();

  /** The number of the latest hold, so that the timer of an earlier hold ends nothing. */
  private long number;

  private volatile boolean isOn;

  private ProposalHold(OpenCalls calls) {
    this.calls = calls;
  }

  public static ProposalHold get(ActorSystem<?> system) {
    return system.registerExtension(ID);
  }

  /** Begins a hold, which ends by itself after {@code limit}. */
  public synchronized void begin(Duration limit) {
    long own = ++number;
    isOn = true;
    calls.runAfter(limit, () -> expire(own));
  }

  private synchronized void expire(long hold) {
    if (hold == number) {
      end();
    }
  }

  public synchronized void end() {
    isOn = false;
    waiting.forEach(Runnable::run);
    waiting.clear();
  }

  /**
   * Returns whether a leader must keep its commands. If so, {@code onEnd} runs at the end of the
   * hold, once for all calls with that object, and must not block.
   */
  public boolean defers(Runnable onEnd) {
    if (!isOn) {
      return false;
    }
    synchronized (this) {
      if (isOn) {
        waiting.add(onEnd);
      }
      return isOn;
    }
  }
}
