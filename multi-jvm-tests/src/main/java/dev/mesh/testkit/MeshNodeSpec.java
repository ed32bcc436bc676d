package dev.mesh.testkit;

import dev.mesh.Mesh;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.StreamSupport;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.japi.Util;
import org.apache.pekko.remote.testconductor.RoleName;
import org.apache.pekko.remote.testkit.MultiNodeConfig;
import org.apache.pekko.remote.testkit.MultiNodeSpec;
import org.apache.pekko.remote.transport.ThrottlerTransportAdapter;
import org.awaitility.Awaitility;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import scala.concurrent.Future;
import scala.jdk.javaapi.FutureConverters;

/**
 * A spec for Pekko's multi-node testkit, in which each role is a peer. {@link MultiNodeRun} runs it
 * in one JVM for each role. Used by one thread.
 *
 * <pre>{@code
 * class Partition extends MeshNodeSpec {
 *   protected void test() throws Exception {
 *     mesh().ready().toCompletableFuture().get();
 *     barrier("formed");
 *     if (is("a")) {
 *       isolate("c");
 *     }
 *     barrier("cut");
 *   }
 * }
 * }</pre>
 *
 * <p>Add {@code pekko-multi-node-testkit} to your tests; {@code mesh-testkit} does not bring it.
 * Each wait of this class fails after {@code pekko.testconductor.barrier-timeout}.
 */
public abstract class MeshNodeSpec extends MultiNodeSpec {
  private static final Logger LOG = LoggerFactory.getLogger(MeshNodeSpec.class);

  // The test conductor requires this type of the old transport even with Artery.
  @SuppressWarnings("deprecation")
  private static final ThrottlerTransportAdapter.Direction BOTH =
      ThrottlerTransportAdapter.bothDirection();

  private final RoleSettings run;
  private ActorSystem<Void> typed;
  private int restarts;

  /** Starts this role's actor system, and waits for the other roles. */
  protected MeshNodeSpec() {
    this(RoleSettings.ofThisJvm());
  }

  private MeshNodeSpec(RoleSettings run) {
    super(
        new Roles(run),
        config -> org.apache.pekko.actor.ActorSystem.create(RoleSettings.SYSTEM, config));
    this.run = run;
  }

  private static final class Roles extends MultiNodeConfig {
    Roles(RoleSettings run) {
      run.roles().forEach(this::role);
      testTransport(true);
      commonConfig(run.configOf(run.roles().get(MultiNodeSpec.selfIndex())));
    }
  }

  /**
   * Runs at every role. All roles must enter the same barriers. End with a barrier, because a
   * role's peer stops when this method returns.
   */
  protected abstract void test() throws Exception;

  /** Returns the number of all roles. */
  @Override
  public final int initialParticipants() {
    return MultiNodeSpec.maxNodes(); // Pekko asks before the fields of this object are set
  }

  /**
   * Returns the current actor system. After a {@link #restart}, {@code system()} is the old one.
   */
  public final ActorSystem<Void> typedSystem() {
    if (typed == null) {
      typed = Adapter.toTyped(system());
    }
    return typed;
  }

  /** Returns the peer in the current actor system. The first call starts that peer. */
  public final Mesh mesh() {
    return Mesh.get(typedSystem());
  }

  /** Returns the folder of {@link MultiNodeRun#run}, which the test and all roles share. */
  public final Path folder() {
    return run.data();
  }

  /** Returns the number of cluster members that are up, as this role sees them. */
  public final long members() {
    return StreamSupport.stream(
            Cluster.get(typedSystem()).state().getMembers().spliterator(), false)
        .filter(member -> member.status().equals(MemberStatus.up()))
        .count();
  }

  /** Returns whether this JVM runs {@code role}, which must be a role of the run. */
  public final boolean is(String role) {
    return myself().equals(named(role));
  }

  /** Waits until all roles have reached this barrier. */
  public final void barrier(String name) {
    LOG.info("{} has reached barrier '{}'", myself().name(), name);
    enterBarrier(Util.immutableSeq(List.of(name)));
  }

  /**
   * Drops all messages of Pekko's remoting from and to {@code role}. The connections between the
   * replicas of Raft and pBFT stay; {@link MeshCluster#isolate} cuts those, too. Only the first
   * role may call this.
   */
  public final void isolate(String role) {
    requireFirst("isolate");
    for (RoleName other : othersThan(named(role))) {
      await(testConductor().blackhole(named(role), other, BOTH));
    }
  }

  /** Restores all links of {@code role}. Only the first role may call this. */
  public final void heal(String role) {
    requireFirst("heal");
    for (RoleName other : othersThan(named(role))) {
      await(testConductor().passThrough(named(role), other, BOTH));
    }
  }

  /**
   * Ends the actor system of another role abruptly and for good. Only the first role may call this,
   * while no role waits at a barrier. Later barriers do not wait for the ended role.
   */
  public final void abort(String role) {
    requireFirst("abort");
    await(testConductor().shutdown(stoppable(role), true));
  }

  /**
   * Terminates the actor system of a role without any hand-over, and starts a new system with a
   * peer on the same data. All roles call this, like a barrier.
   *
   * @param role any role but the first
   * @param meanwhile runs at the first role while {@code role} is down
   */
  public final void restart(String role, Runnable meanwhile) throws IOException {
    RoleName victim = stoppable(role);
    restarts++;
    Path mayStart = run.notes().resolve("may-start-" + restarts);
    Path hasStarted = run.notes().resolve("has-started-" + restarts);
    barrier("restart of " + role);
    if (is(role)) {
      typedSystem().terminate();
      await(typedSystem().whenTerminated());
      // The conductor refuses the new system while it is connected to the old one.
      awaitThat(role + " may start again", () -> Files.exists(mayStart));
      typed = Adapter.toTyped(startNewSystem());
      mesh();
    } else if (is(first())) {
      awaitThat(role + " has stopped", () -> !isConnected(victim));
      meanwhile.run();
      Files.createFile(mayStart);
      awaitThat(role + " has connected", () -> isConnected(victim));
      Files.createFile(hasStarted);
    }
    // The conductor would open a barrier without a role that is not connected.
    awaitThat(role + " has started again", () -> Files.exists(hasStarted));
    barrier(role + " has restarted");
  }

  private boolean isConnected(RoleName role) {
    return await(testConductor().getNodes()).exists(role::equals);
  }

  private String first() {
    return run.roles().get(0);
  }

  private RoleName named(String role) {
    if (!run.roles().contains(role)) {
      throw new IllegalArgumentException(
          "there is no role '%s'; choose one of %s".formatted(role, run.roles()));
    }
    return new RoleName(role);
  }

  private RoleName stoppable(String role) {
    if (role.equals(first())) {
      throw new IllegalArgumentException(
          "role '%s' runs the test conductor; stop another role".formatted(role));
    }
    return named(role);
  }

  private void requireFirst(String call) {
    if (!is(first())) {
      throw new IllegalStateException(
          "role '%s' cannot call %s; put the call inside if (is(\"%s\"))"
              .formatted(myself().name(), call, first()));
    }
  }

  /** Leaves out aborted roles, which the conductor no longer knows. */
  private List<RoleName> othersThan(RoleName role) {
    return run.roles().stream()
        .map(RoleName::new)
        .filter(other -> !other.equals(role) && isConnected(other))
        .toList();
  }

  private Duration patience() {
    return system().settings().config().getDuration("pekko.testconductor.barrier-timeout");
  }

  private void awaitThat(String what, Callable<Boolean> condition) {
    Awaitility.await(what).atMost(patience()).until(condition);
  }

  private <T> T await(Future<T> future) {
    try {
      return FutureConverters.asJava(future)
          .toCompletableFuture()
          .get(patience().toMillis(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException e) {
      throw new AssertionError("the test conductor has failed", e);
    } catch (TimeoutException e) {
      throw new AssertionError("not done within " + patience(), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new AssertionError("interrupted", e);
    }
  }
}
