package dev.mesh.client.worker;

import dev.mesh.client.RemoteMesh;
import dev.mesh.task.HandlerThreads;
import dev.mesh.workflow.Workflows;
import java.util.Optional;

/**
 * Gives a program outside the mesh its {@link Workflows}.
 *
 * <pre>{@code
 * Kind<String, String> greet = Kind.workflow("greet", String.class, String.class);
 * try (Workflows workflows = RemoteWorkflows.at("http://127.0.0.1:7070")) {
 *   workflows.handle(greet, (name, steps) -> "hello " + name);
 *   System.out.println(workflows.start(greet.task("Ada")).result());
 * }
 * }</pre>
 *
 * <p>The handled kinds share one session, and each has its own slots. From the first handler on,
 * the workflows keep the JVM alive until they are closed.
 */
public final class RemoteWorkflows {
  private RemoteWorkflows() {}

  /** Uses these peers, one after the other, without a token. */
  public static Workflows at(String... urls) {
    return of(RemoteMesh.at(urls), WorkerOptions.DEFAULT);
  }

  /**
   * Uses a client that may have credentials.
   *
   * @param options for each worker, except that the kind sets the concurrency
   */
  public static Workflows of(RemoteMesh mesh, WorkerOptions options) {
    return of(mesh, options, HandlerThreads.PLATFORM);
  }

  /**
   * Runs the handlers and their steps on the given kind of thread.
   *
   * @throws IllegalArgumentException if this JVM has no such threads
   */
  public static Workflows of(RemoteMesh mesh, WorkerOptions options, HandlerThreads threads) {
    return new RemoteWorkers(mesh, options, threads, Optional::empty).workflows();
  }
}
