package dev.mesh.cli.node;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import dev.mesh.Mesh;
import dev.mesh.events.MeshEvent;
import dev.mesh.events.MeshEvents;
import dev.mesh.failures.Failures;
import dev.mesh.http.HttpSettings;
import dev.mesh.peer.EventsSetup;
import dev.mesh.peer.Peer;
import dev.mesh.peer.join.AdoptedSettings;
import dev.mesh.peer.settings.MeshSettings;
import dev.mesh.persistence.OldSettings;
import dev.mesh.persistence.store.Migrator;
import dev.mesh.persistence.store.OpenStores;
import dev.mesh.persistence.store.StoreException;
import dev.mesh.persistence.store.StoreExtension;
import dev.mesh.persistence.store.StoreSettings;
import dev.mesh.protocols.PeerId;
import dev.mesh.security.Exposure;
import dev.mesh.security.MutualTls;
import dev.mesh.served.ServedPeer;
import dev.mesh.server.PeerServer;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.apache.pekko.actor.BootstrapSetup;
import org.apache.pekko.actor.setup.ActorSystemSetup;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A launched peer: its store, its HTTP server and its clustered actor system. The store and the
 * server live as long as the process. When the cluster has removed the peer, the node replaces the
 * actor system as soon as the peer reaches a majority again. Thread-safe.
 *
 * <p>{@link #startParts} starts the three parts, {@link #replaceSystem} replaces the actor system,
 * and {@link #shutDown} stops everything in order.
 */
public final class MeshNode implements AutoCloseable {
  /** The name of a node's actor system, unless the node has {@link AdoptedSettings}. */
  public static final String SYSTEM = "mesh";

  private static final Logger LOG = LoggerFactory.getLogger(MeshNode.class);

  /**
   * How long a stop may take once the peer hands over. The process must exit within 3 s, and the
   * JVM's shutdown needs the rest of that time.
   */
  private static final Duration STOP_TIMEOUT = Duration.ofMillis(2400);

  /** How long a stop after a failure may take. A broken part may never confirm its end. */
  private static final Duration FAILED_STOP_TIMEOUT = Duration.ofSeconds(15);

  private final Config config;
  private final NodeSettings settings;
  private final OpenStores.Lease store;
  private final PeerServer server;
  private final ExecutorService lifecycle =
      Executors.newSingleThreadExecutor(new DefaultThreadFactory("mesh-node", true));
  private final CompletableFuture<Void> ended = new CompletableFuture<>();
  private final CompletableFuture<Void> handingOver = new CompletableFuture<>();
  private final AtomicBoolean stopping = new AtomicBoolean();
  private volatile boolean isAborted;
  private volatile Consumer<Mesh> onNewSystem = started -> {};
  private Optional<RemotingProxy> proxy = Optional.empty();

  private MeshNode(Config config, NodeSettings settings, OpenStores.Lease store, PeerId self) {
    this.config = config;
    this.settings = settings;
    this.store = store;
    this.server =
        new PeerServer(
            new ServedPeer(
                store.store(), self, new MeshEvents(InstantSource.system()), settings.hooks()));
  }

  /**
   * Returns the configuration of a node. The order of precedence is {@code overrides}, then {@code
   * mesh-node.conf}, then the defaults.
   */
  public static Config configuration(Config overrides) {
    Config config =
        OldSettings.translate(
            overrides
                .withFallback(ConfigFactory.defaultOverrides())
                .withFallback(ConfigFactory.parseResources("mesh-node.conf"))
                .withFallback(ConfigFactory.defaultReference())
                .resolve());
    return MutualTls.applyTo(OwnAddress.withBrackets(config));
  }

  /**
   * Waits until the names that a peer needs for its start resolve, for at most two minutes.
   *
   * @param given the configuration from {@link #configuration}
   * @throws ConfigException if a setting is wrong
   * @throws NodeException if the time is over
   */
  public static void awaitNetwork(Config given) {
    MeshSettings.of(given);
    new NetworkWait(given, new OwnAddress.ThisMachine())
        .run(NetworkWait.TIMEOUT, NetworkWait.PAUSE);
  }

  /**
   * Starts a peer. Returns when its HTTP server answers; the peer may still be looking for its
   * mesh.
   *
   * @param given the configuration from {@link #configuration}
   * @throws NodeException if the configuration, the data folder or a port cannot be used
   */
  public static MeshNode start(Config given) {
    return start(given, system -> {});
  }

  /**
   * Starts a peer like {@link #start(Config)}, and runs {@code beforeJoining} when the peer can
   * send messages but has not contacted its seeds yet.
   */
  public static MeshNode start(Config given, Consumer<ActorSystem<?>> beforeJoining) {
    try {
      MeshSettings settings = MeshSettings.of(given);
      Config config = OwnAddress.completed(given);
      Exposure.check(config);
      NodeSettings nodeSettings = NodeSettings.of(config);
      HttpSettings httpSettings = HttpSettings.of(config);
      OpenStores.Lease store =
          OpenStores.acquire(
              settings.dataDir(),
              StoreSettings.of(config),
              new ReleaseCheck(Migrator.installed(), given));
      MeshNode node;
      try {
        node = new MeshNode(config, nodeSettings, store, Peer.selfIn(store.store(), settings));
      } catch (RuntimeException e) {
        store.close();
        throw e;
      }
      try {
        if (httpSettings.isAudited()) {
          AuditFiles.openIn(settings.dataDir());
        }
        node.startParts(httpSettings, beforeJoining);
        return node;
      } catch (RuntimeException e) {
        node.abort();
        throw e;
      }
    } catch (ConfigException | StoreException | UncheckedIOException e) {
      throw new NodeException(e.getMessage(), e);
    } catch (CompletionException e) {
      throw new NodeException(Failures.describe(e), e);
    }
  }

  /** Returns the peer in the current actor system; empty while the system is being replaced. */
  public Optional<Mesh> mesh() {
    return server.peer().mesh();
  }

  /** Runs an action for the present actor system, and for each one that replaces it. */
  public void forEachSystem(Consumer<Mesh> action) {
    lifecycle.execute(() -> {
      onNewSystem = action;
      mesh().ifPresent(action);
    });
  }

  ServedPeer api() {
    return server.peer();
  }

  /** Returns the address for clients, such as {@code http://127.0.0.1:7070}. */
  public String url() {
    return server.http().url();
  }

  public InetSocketAddress httpAddress() {
    return server.http().address();
  }

  /** Returns a stage that completes when the node has stopped, and fails if an error stopped it. */
  public CompletionStage<Void> ended() {
    return ended;
  }

  /** Starts the HTTP server first, because a peer that cannot serve clients must not join. */
  private void startParts(HttpSettings httpSettings, Consumer<ActorSystem<?>> beforeJoining) {
    server.start(httpSettings);
    proxy = httpSettings.keys().map(keys -> new RemotingProxy(config));
    Mesh started = startSystem(beforeJoining);
    server.http().ended().thenRunAsync(() -> onUnexpectedEnd("the HTTP server"), lifecycle);
    watch(started);
  }

  private Mesh startSystem(Consumer<ActorSystem<?>> beforeJoining) {
    Optional<AdoptedSettings> adopted = AdoptedSettings.in(store.store(), config);
    Config given = proxy.map(RemotingProxy::innerConfig).orElse(config);
    Config own = adopted.map(it -> it.applyTo(given)).orElse(given);
    ActorSystem<Void> system;
    try {
      org.apache.pekko.actor.ActorSystem classic =
          org.apache.pekko.actor.ActorSystem.create(
              adopted.map(AdoptedSettings::system).orElse(SYSTEM),
              ActorSystemSetup.create(
                  BootstrapSetup.create(own), new EventsSetup(server.peer().events())));
      system = Adapter.toTyped(classic);
    } catch (RuntimeException e) {
      throw NodeException.systemFailed(config, e);
    }
    proxy.ifPresent(it -> it.forwardTo(system));
    Mesh started;
    try {
      StoreExtension.get(system).use(store.store());
      beforeJoining.accept(system);
      started = Mesh.get(system);
    } catch (RuntimeException e) {
      system.terminate();
      throw e;
    }
    server.peer().serve(started);
    return started;
  }

  private void watch(Mesh started) {
    started.mustBeReplaced().thenAcceptAsync(why -> replaceSystem(started, why), lifecycle);
    started.failed().thenAcceptAsync(this::fail, lifecycle);
    started.left().thenRunAsync(this::hasLeft, lifecycle);
    started.system().getWhenTerminated().thenRunAsync(() -> onTerminated(started), lifecycle);
  }

  private void onTerminated(Mesh terminated) {
    if (mesh().equals(Optional.of(terminated))) { // else the node has replaced it
      onUnexpectedEnd("the actor system");
    }
  }

  private void onUnexpectedEnd(String part) {
    if (!stopping.get()) {
      fail(new IllegalStateException(part + " has ended by itself; the log above says why"));
    }
  }

  /** Terminates the actor system, then starts a new one on the same store. */
  private void replaceSystem(Mesh old, String why) {
    if (stopping.get() || !mesh().equals(Optional.of(old))) {
      return;
    }
    LOG.info("Replacing the actor system: {}", why);
    server.peer().events().record(old.self(), new MeshEvent.SystemReplaced(why));
    server.peer().suspend("the actor system is being replaced: " + why);
    try {
      SystemStop.terminate(old.system());
      startAgain();
    } catch (NodeException | Error e) {
      fail(e);
    }
  }

  private void startAgain() {
    if (!stopping.get()) {
      try {
        Mesh started = startSystem(system -> {});
        watch(started);
        onNewSystem.accept(started);
      } catch (RuntimeException e) {
        fail(e);
      }
    }
  }

  private void hasLeft() {
    LOG.info("This peer has left the mesh and is stopping");
    end(null);
  }

  private void fail(Throwable cause) {
    LOG.error("This peer is stopping because of an error: {}", Failures.describe(cause));
    end(cause);
    CompletableFuture.delayedExecutor(FAILED_STOP_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
        .execute(() -> ended.completeExceptionally(cause));
  }

  /**
   * Stops the peer and returns when it has stopped. The peer lets running tasks finish for {@code
   * mesh.node.grace-period}, hands over its leaderships, answers running requests and leaves the
   * Pekko cluster, but it stays registered and keeps its data. With {@code mesh.node.leave-on-stop}
   * it leaves the mesh for good first.
   */
  @Override
  public void close() {
    end(null);
    ended.handle((done, failure) -> null).join();
  }

  /**
   * Stops the peer as if it had crashed, without handing anything over. Returns when the peer has
   * stopped.
   */
  public void abort() {
    isAborted = true;
    close();
  }

  /** Makes a stop give the running tasks to other peers now, instead of waiting for their end. */
  public void endGracePeriod() {
    mesh().ifPresent(it -> Peer.get(it.system()).stop().endGracePeriod());
  }

  /**
   * Stops the peer like {@link #close}, but returns early if the last steps take too long. Halting
   * the process then is safe: the data on disk is always consistent, and the other peers know that
   * this peer is stopping.
   */
  public void closeBeforeExit() {
    end(null);
    Executor overdue =
        CompletableFuture.delayedExecutor(STOP_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    CompletableFuture.anyOf(ended, handingOver.thenRunAsync(() -> {}, overdue))
        .completeOnTimeout(
            null, STOP_TIMEOUT.plus(settings.stopDelay()).toMillis(), TimeUnit.MILLISECONDS)
        .handle((done, failure) -> null)
        .join();
  }

  private void end(Throwable cause) {
    if (!stopping.getAndSet(true)) {
      lifecycle.execute(() -> {
        try {
          shutDown(cause == null && !isAborted);
        } catch (RuntimeException | Error e) {
          LOG.error("This peer did not stop in order", e);
        }
        if (cause == null) {
          ended.complete(null);
        } else {
          ended.completeExceptionally(cause);
        }
      });
      lifecycle.shutdown();
    }
  }

  private void shutDown(boolean isOrderly) {
    CompletableFuture<?> reported = server.peer().stopRecording(isOrderly).toCompletableFuture();
    if (settings.hooks().beforeStop().isSet()) {
      reported.join(); // the hook may still use this peer
    }
    Mesh last = mesh().orElse(null);
    if (last != null && isAborted) {
      stopServer();
      last.system().terminate();
      last.system().getWhenTerminated().toCompletableFuture().join();
    } else if (last != null && !last.system().whenTerminated().isCompleted()) {
      if (!isOrderly) {
        Peer.get(last.system()).stop().abandon();
      }
      SystemStop.shutDown(last.system(), settings.stop().maxDelay(), this::stopServer);
    }
    stopServer().toCompletableFuture().join();
    proxy.ifPresent(RemotingProxy::close);
    reported.join();
    store.close();
  }

  private CompletionStage<Void> stopServer() {
    handingOver.complete(null);
    return server.stop().thenRun(AuditFiles::flush);
  }
}
