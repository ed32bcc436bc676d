package dev.mesh.task.usercode;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.task.HandlerThreads;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class WorkerThreadsTest {
  private static final InheritableThreadLocal<String> TENANT = new InheritableThreadLocal<>();

  @ParameterizedTest
  @EnumSource(HandlerThreads.class)
  void aThreadInheritsFromTheApplicationAndNotFromAHandler(HandlerThreads kind) throws Exception {
    try {
      TENANT.set("application");
      WorkerThreads threads = new WorkerThreads(kind, () -> "worker");
      TENANT.set("handler");
      for (int i = 0; i < 100; i++) {
        FutureTask<String> seen = new FutureTask<>(TENANT::get);
        threads.newThread(seen).start();
        assertEquals("application", seen.get());
      }
    } finally {
      TENANT.remove();
    }
  }
}
