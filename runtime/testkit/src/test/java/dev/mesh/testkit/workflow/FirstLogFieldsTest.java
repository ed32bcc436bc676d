package dev.mesh.testkit.workflow;

import static org.junit.jupiter.api.Assertions.assertEquals;

import ch.qos.logback.classic.LoggerContext;
import dev.mesh.task.usercode.LogFields;
import java.io.File;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** A worker's first runs begin at once, in a program that has not used SLF4J yet. */
class FirstLogFieldsTest {
  @Test
  void logbackSeesTheTaskOfEachRun() throws Exception {
    List<URL> classPath = new ArrayList<>();
    for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
      classPath.add(Path.of(entry).toUri().toURL());
    }
    try (URLClassLoader fresh =
        new URLClassLoader(classPath.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
      Object runs = fresh.loadClass(FirstRuns.class.getName()).getConstructor().newInstance();
      assertEquals(List.of("a", "b", "c", "d"), ((Callable<?>) runs).call());
    }
  }

  /** Returns the task that Logback would print in each run. */
  public static final class FirstRuns implements Callable<List<String>> {
    private static final List<String> TASKS = List.of("a", "b", "c", "d");

    private final CyclicBarrier together = new CyclicBarrier(TASKS.size());

    @Override
    public List<String> call() throws Exception {
      List<Callable<String>> runs =
          TASKS.stream().<Callable<String>>map(task -> () -> run(task)).toList();
      try (ExecutorService threads = Executors.newFixedThreadPool(runs.size())) {
        return threads.invokeAll(runs).stream().map(Future::resultNow).toList();
      }
    }

    private String run(String task) throws Exception {
      together.await();
      LogFields.presentWith(Map.of(LogFields.TASK, task)).enter();
      together.await();
      return ((LoggerContext) LoggerFactory.getILoggerFactory())
          .getMDCAdapter()
          .get(LogFields.TASK);
    }
  }
}
