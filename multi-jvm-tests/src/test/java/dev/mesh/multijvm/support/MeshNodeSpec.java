package dev.mesh.multijvm.support;

import com.typesafe.config.Config;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import java.util.stream.StreamSupport;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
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
import scala.jdk.javaapi.CollectionConverters;
import scala.jdk.javaapi.DurationConverters;
import scala.jdk.javaapi.FutureConverters;

/**
 * One role of a multi-node test. It has an actor system and barriers at which all roles wait for
 * each other. The first role can also cut the links between the systems. Used by one thread.
 */
public abstract class MeshNodeSpec extends MultiNodeSpec {
  private static final Logger LOG = LoggerFactory.getLogger(MeshNodeSpec.class);

  // The test conductor requires this type of the old transport even with Artery.
  @SuppressWarnings("deprecation")
  private static final ThrottlerTransportAdapter.Direction BOTH =
      ThrottlerTransportAdapter.bothDirection();

  private static final Duration BARRIER_TIMEOUT = Duration.ofMinutes(3);
  private static final Duration STEP_TIMEOUT = Duration.ofSeconds(90);

  private ActorSystem<Void> typed;

  protected MeshNodeSpec(Roles roles) {
    super(
        roles,
        config -> ActorSystem.<Void>create(Behaviors.empty(), "mesh", config).classicSystem());
    this.typed = Adapter.toTyped(system());
  }

  /** The roles of a test and their common configuration. */
  public static final class Roles extends MultiNodeConfig {
    public Roles(List<String> names, Config common) {
      names.forEach(this::role);
      testTransport(true);
      commonConfig(common);
    }
  }

  /** Runs one role. The exit code is 0 if it succeeds, otherwise 1. */
  protected static void main(Supplier<? extends MeshNodeSpec> role) {
    int exitCode = 1;
    try {
      MeshNodeSpec spec = role.get();
      spec.multiNodeSpecBeforeAll();
      spec.test();
      spec.multiNodeSpecAfterAll();
      exitCode = 0;
    } catch (Exception | AssertionError e) {
      LOG.error("This role failed", e);
    }
    System.exit(exitCode);
  }

  /** Runs the test of this role. Every role must enter the same barriers. */
  protected abstract void test() throws Exception;

  /** Returns the number of all roles. Called before the fields of this object are set. */
  @Override
  public int initialParticipants() {
    return MultiNodeSpec.maxNodes();
  }

  protected final ActorSystem<Void> typedSystem() {
    return typed;
  }

  /**
   * Stops this role's actor system and starts a new one with the same configuration, like an
   * application whose system was removed from the cluster. No other role may wait at a barrier
   * meanwhile.
   *
   * @param disconnected a file that the first role creates after {@link #awaitDisconnection}; the
   *     test conductor refuses the new system while it is connected to the old one
   */
  protected final void replaceSystem(Path disconnected) {
    typed.terminate();
    await(typed.whenTerminated());
    Awaitility.await().atMost(STEP_TIMEOUT).until(() -> Files.exists(disconnected));
    typed = Adapter.toTyped(startNewSystem());
  }

  /** Waits until {@code role} has left the test conductor. Only the first role may call this. */
  protected final void awaitDisconnection(String role) {
    Awaitility.await().atMost(STEP_TIMEOUT).until(() -> !isConnected(role));
  }

  /** Waits until {@code role} has joined the test conductor. Only the first role may call this. */
  protected final void awaitConnection(String role) {
    Awaitility.await().atMost(STEP_TIMEOUT).until(() -> isConnected(role));
  }

  private boolean isConnected(String role) {
    return await(testConductor().getNodes()).exists(node -> node.name().equals(role));
  }

  /** Ends the actor system of {@code role} abruptly. Only the first role may call this. */
  public final void abort(String role) {
    await(testConductor().shutdown(new RoleName(role), true));
  }

  /** Returns the number of cluster members that are up. */
  public final long members() {
    return StreamSupport.stream(Cluster.get(typed).state().getMembers().spliterator(), false)
        .filter(member -> member.status().equals(MemberStatus.up()))
        .count();
  }

  public final boolean is(String role) {
    return myself().name().equals(role);
  }

  /** Waits until all roles have reached this barrier. */
  public final void barrier(String name) {
    LOG.info("{} has reached barrier '{}'", myself().name(), name);
    enterBarrier(DurationConverters.toScala(BARRIER_TIMEOUT), Util.immutableSeq(List.of(name)));
  }

  protected final Address address(String role) {
    return node(new RoleName(role)).address();
  }

  /** Cuts all links of {@code role} in both directions. Only the first role may call this. */
  public final void isolate(String role) {
    for (RoleName other : othersThan(role)) {
      await(testConductor().blackhole(new RoleName(role), other, BOTH));
    }
  }

  /** Restores all links of {@code role}. Only the first role may call this. */
  public final void heal(String role) {
    for (RoleName other : othersThan(role)) {
      await(testConductor().passThrough(new RoleName(role), other, BOTH));
    }
  }

  private List<RoleName> othersThan(String role) {
    return CollectionConverters.asJava(roles()).stream()
        .filter(other -> !other.name().equals(role))
        .toList();
  }

  private static <T> T await(Future<T> future) {
    try {
      return FutureConverters.asJava(future)
          .toCompletableFuture()
          .get(STEP_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException | TimeoutException e) {
      throw new AssertionError("not done within " + STEP_TIMEOUT, e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new AssertionError("interrupted", e);
    }
  }
}
