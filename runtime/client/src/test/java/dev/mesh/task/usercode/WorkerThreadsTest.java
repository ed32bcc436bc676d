package dev.mesh.task.usercode;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;

class WorkerThreadsTest {
  private static final InheritableThreadLocal<String> TENANT = new InheritableThreadLocal<>();

  @Test
  void aThreadInheritsFromTheApplicationAndNotFromAHandler() throws Exception {
    try {
      TENANT.set("application");
      WorkerThreads threads = new WorkerThreads(() -> "worker");
      TENANT.set("handler");
      for (int i = 0; i < 3; i++) {
        FutureTask<String> seen = new FutureTask<>(TENANT::get);
        threads.newThread(seen).start();
        assertEquals("application", seen.get());
      }
    } finally {
      TENANT.remove();
    }
  }
}
