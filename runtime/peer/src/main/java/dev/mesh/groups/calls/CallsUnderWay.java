package dev.mesh.groups.calls;

import dev.mesh.persistence.Extensions;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;
import org.apache.pekko.actor.typed.ExtensionId;

/**
 * Counts the calls that a stopping peer waits for. Unlike the peer's other open calls, such as
 * watches and waits for a lock, these are expected to end by themselves. A Pekko extension;
 * thread-safe.
 */
public final class CallsUnderWay implements Extension {
  private static final ExtensionId<CallsUnderWay> ID =
      Extensions.typed(system -> new CallsUnderWay());

  private final Counter toGroups = new Counter();
  private final Counter toTasks = new Counter();

  private CallsUnderWay() {}

  public static CallsUnderWay get(ActorSystem<?> system) {
    return system.registerExtension(ID);
  }

  /** Returns the count of all commands and reads. */
  public Counter toGroups() {
    return toGroups;
  }

  /** Returns the count of the application's calls about tasks, which may wait for a task's end. */
  public Counter toTasks() {
    return toTasks;
  }

  /** The calls of one kind. */
  public static final class Counter {
    private volatile AtomicInteger open = new AtomicInteger();

    /** Counts a call until it ends, and returns it. */
    public <C extends CompletionStage<?>> C add(C call) {
      AtomicInteger count = open;
      count.incrementAndGet();
      call.whenComplete((answer, failure) -> count.decrementAndGet());
      return call;
    }

    /**
     * Returns a test of whether the calls since the previous mark have ended. Later calls do not
     * count, so that steady load cannot delay a stop.
     */
    public BooleanSupplier mark() {
      AtomicInteger count = open;
      open = new AtomicInteger();
      return () -> count.get() == 0;
    }
  }
}
