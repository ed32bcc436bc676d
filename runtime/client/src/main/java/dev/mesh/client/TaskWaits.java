package dev.mesh.client;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apiguardian.api.API;

/** The tasks for whose ends the threads of one handler's run wait. Thread-safe. */
@API(status = API.Status.INTERNAL)
public final class TaskWaits {
  private static final ThreadLocal<TaskWaits> CURRENT = new ThreadLocal<>();

  private final List<String> ids = new CopyOnWriteArrayList<>();

  /** Runs the work on this thread, and records its waits. */
  public void recordDuring(Runnable work) {
    CURRENT.set(this);
    try {
      work.run();
    } finally {
      CURRENT.remove();
    }
  }

  /** Records a wait if this thread works for a run, and returns the action that ends the wait. */
  public static Runnable begin(String id) {
    TaskWaits run = CURRENT.get();
    if (run == null) {
      return () -> {};
    }
    run.ids.add(id);
    return () -> run.ids.remove(id);
  }

  public List<String> ids() {
    return List.copyOf(ids);
  }
}
