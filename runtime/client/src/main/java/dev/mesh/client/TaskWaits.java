package dev.mesh.client;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apiguardian.api.API;

/** The tasks for whose ends the threads of one handler's run wait. Thread-safe. */
@API(status = API.Status.INTERNAL)
public final class TaskWaits {
  private static final ThreadLocal<TaskWaits> CURRENT = new ThreadLocal<>();

  /** The tasks that other threads of this JVM wait for, with the number of waits for each. */
  private static final Map<String, Integer> OUTSIDE = new ConcurrentHashMap<>();

  private final List<String> ids = new CopyOnWriteArrayList<>();

  /** Records the waits of this thread, until it calls {@link #leave}. */
  public void enter() {
    CURRENT.set(this);
  }

  public void leave() {
    CURRENT.remove();
  }

  /** Records a wait of this thread, and returns the action that ends the wait. */
  public static Runnable begin(String id) {
    TaskWaits run = CURRENT.get();
    if (run == null) {
      OUTSIDE.merge(id, 1, Integer::sum);
      return () -> OUTSIDE.computeIfPresent(id, (any, count) -> count == 1 ? null : count - 1);
    }
    run.ids.add(id);
    return () -> run.ids.remove(id);
  }

  /** Returns some of the tasks that threads outside all runs wait for. */
  public static List<String> outsideRuns(int limit) {
    return OUTSIDE.keySet().stream().limit(limit).toList();
  }

  public List<String> ids() {
    return List.copyOf(ids);
  }
}
