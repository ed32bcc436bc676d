package dev.mesh.multijvm.support;

import dev.mesh.cli.client.Ports;
import dev.mesh.testkit.ChildJvm;
import dev.mesh.testkit.PeerLogs;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;

/**
 * Starts a multi-node test: one JVM for each role, with a main class that creates a {@link
 * MeshNodeSpec}. The JVM of the first role controls barriers and faults.
 */
public final class MultiNodeRun {
  private static final String HOST = "127.0.0.1";

  private MultiNodeRun() {}

  /**
   * Runs {@code main} once for each role, and returns when all have succeeded.
   *
   * @param test the test, which names the folder of the logs
   * @param main a class with a main method
   * @param folder contains a folder for each role, which is the only argument of its main method
   * @throws AssertionError with the ends of the logs, if a role fails or does not end in time
   */
  public static void run(
      Class<?> test, Class<?> main, List<String> roles, Path folder, Duration timeout) {
    int controllerPort = Ports.free();
    List<Integer> ports = roles.stream().map(role -> Ports.free()).toList();
    List<ChildJvm> nodes = new ArrayList<>();
    try {
      for (int index = 0; index < roles.size(); index++) {
        String role = roles.get(index);
        nodes.add(
            ChildJvm.start(
                role,
                PeerLogs.of(test.getSimpleName(), role),
                List.of(),
                ChildJvm.testClassPath(),
                options(index, controllerPort, ports),
                main.getName(),
                List.of(folder.resolve(role).toString())));
      }
      awaitAll(nodes, timeout);
    } finally {
      nodes.forEach(ChildJvm::close);
    }
  }

  /**
   * Returns the JVM options of a role. System properties are part of the actor system's
   * configuration, so the options also set the seeds.
   */
  private static List<String> options(int index, int controllerPort, List<Integer> ports) {
    List<String> options = new ArrayList<>();
    options.add("-Dmultinode.max-nodes=" + ports.size());
    options.add("-Dmultinode.host=" + HOST);
    options.add("-Dmultinode.server-host=" + HOST);
    options.add("-Dmultinode.server-port=" + controllerPort);
    options.add("-Dmultinode.index=" + index);
    options.add("-Dmultinode.port=" + ports.get(index));
    for (int seed = 0; seed < ports.size(); seed++) {
      options.add("-Dmesh.seeds." + seed + "=" + HOST + ":" + ports.get(seed));
    }
    return options;
  }

  /**
   * Waits for the end of all roles or the first failure: the other roles would wait at a barrier
   * for the failed one.
   */
  private static void awaitAll(List<ChildJvm> nodes, Duration timeout) {
    CompletableFuture<Void> failed = new CompletableFuture<>();
    CompletableFuture<?>[] ends =
        nodes.stream()
            .map(node -> node.exited().thenAccept(code -> failUnlessZero(node, code, failed)))
            .toArray(CompletableFuture<?>[]::new);
    try {
      CompletableFuture.anyOf(CompletableFuture.allOf(ends), failed)
          .get(timeout.toMillis(), TimeUnit.MILLISECONDS);
    } catch (TimeoutException e) {
      throw failure("not done within " + timeout, nodes, e);
    } catch (ExecutionException e) {
      throw failure(e.getCause().getMessage(), nodes, e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw failure("interrupted", nodes, e);
    }
    // The last role may have failed at the same moment.
    if (failed.isCompletedExceptionally()) {
      throw failure("a role failed", nodes, null);
    }
  }

  private static void failUnlessZero(ChildJvm node, int code, CompletableFuture<Void> failed) {
    if (code != 0) {
      failed.completeExceptionally(
          new AssertionError("role " + node.name() + " ended with exit code " + code));
    }
  }

  private static AssertionError failure(String what, List<ChildJvm> nodes, Throwable cause) {
    String tails = nodes.stream().map(ChildJvm::logTail).collect(Collectors.joining("\n"));
    return new AssertionError(what + "\n" + tails, cause);
  }
}
