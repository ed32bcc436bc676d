package dev.mesh.testkit;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Runs a JUnit 5 test with a new, healthy mesh.
 *
 * <pre>{@code
 * class FailoverTest {
 *   @MeshTest(peers = 3)
 *   void takesTasksAfterAPeerHasDied(MeshCluster cluster) {
 *     cluster.kill(0);
 *     cluster.awaitHealthy();
 *     cluster.client(1).submit(TestClient.task("t", "echo", "hello"));
 *   }
 * }
 * }</pre>
 *
 * <p>The test receives the mesh as a parameter of type {@link MeshCluster}. On a method, this
 * annotation replaces {@code @Test}. On a class, it gives each test its own mesh.
 *
 * <p>If the test fails, the logs of its processes stay in {@code target/jvm-logs/CLASS.METHOD}.
 */
@Target({ElementType.METHOD, ElementType.TYPE})
@Retention(RetentionPolicy.RUNTIME)
@Test
@ExtendWith(MeshExtension.class)
public @interface MeshTest {
  /** The ways to run peers. */
  enum Mode {
    /** Each peer is a process, which can be killed and frozen by signals. */
    PROCESSES,

    /**
     * Each peer is an actor system in the test's JVM. Such a peer starts faster than a process and
     * supports {@link MeshCluster#mesh}, but cannot be frozen.
     */
    ONE_JVM
  }

  /** The number of peers, 1 to 9. */
  int peers() default 3;

  Mode mode() default Mode.PROCESSES;

  /** Whether the peers are pBFT replicas with a common trust list. This requires 4 or 7 peers. */
  boolean pbft() default false;

  /** The code that runs at every peer. */
  Class<? extends MeshApplication>[] application() default {};

  /** Additional settings for every peer, in HOCON. */
  String settings() default "";

  /**
   * The resource with the application's configuration, such as {@code "application.conf"}; empty
   * for none. The kit's names, folders and addresses override it, and so do the {@link #settings}.
   *
   * <p>A test with a configuration begins once {@link MeshApplication#start} has returned at every
   * peer, and fails if that method throws.
   */
  String configuration() default "";
}
