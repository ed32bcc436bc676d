package dev.mesh.server;

import dev.mesh.Mesh;
import dev.mesh.events.MeshEvents;
import dev.mesh.http.HttpServer;
import dev.mesh.http.HttpSettings;
import dev.mesh.http.api.MeshApi;
import dev.mesh.metrics.Metric;
import dev.mesh.peer.Peer;
import dev.mesh.peer.PeerLifecycle;
import dev.mesh.persistence.store.Store;
import dev.mesh.protocols.PeerId;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The HTTP server of a peer, with the history of its metrics and the operator's hooks. The server
 * can outlive an actor system: it answers from the peer that {@link #serve} was last given.
 * Thread-safe.
 *
 * <p>The owner calls {@link #start}, then {@link #serve} for each actor system, and at the end
 * {@link #stopRecording} and {@link #stop}.
 */
public final class PeerServer {
  private final Store store;
  private final MeshEvents events;
  private final Hooks hooks;
  private final ReadOnlyPeriods readOnlyPeriods = new ReadOnlyPeriods();
  private final NodeApi api = new NodeApi(this);
  private final MetricRecorder recorder;
  private final Milestones milestones;

  /**
   * The id of this peer. The id changes if the peer was removed from the registry and joins again
   * as a new peer.
   */
  private volatile PeerId self;

  private volatile Mesh mesh; // null while there is no actor system
  private volatile String waitReason = "the actor system is starting";
  private volatile HttpServer http; // null until the server listens
  private CompletionStage<Void> recordingStopped; // null until stopRecording
  private CompletionStage<Void> stopped; // null until stop

  public PeerServer(Store store, PeerId self, MeshEvents events, Hooks hooks) {
    this.store = store;
    this.self = self;
    this.events = events;
    this.hooks = hooks;
    this.recorder = new MetricRecorder(api, store);
    this.milestones = new Milestones(api, hooks);
    events.subscribe(readOnlyPeriods::onEvent);
  }

  /**
   * Opens the port, and begins to record metrics.
   *
   * @throws java.io.UncheckedIOException if the address cannot be bound
   */
  public void start(HttpSettings settings) {
    http = HttpServer.start(api, settings);
    recorder.start();
  }

  /** Answers from this peer from now on. */
  public void serve(Mesh started) {
    self = started.self();
    mesh = started;
    started.ready().thenAcceptAsync(milestones::onReady);
  }

  /** Reports the peer as starting, with this reason, until the next {@link #serve}. */
  public void suspend(String reason) {
    waitReason = reason;
    mesh = null;
  }

  /**
   * Stops recording metrics. For an orderly stop, the stage completes when the last report is
   * written and the hook {@code before-stop} has ended. Only the first call has an effect.
   */
  public synchronized CompletionStage<Void> stopRecording(boolean isOrderly) {
    if (recordingStopped == null) {
      recordingStopped =
          isOrderly
              ? recorder.writeLastReport().thenCompose(hooks.beforeStop()::run).thenRun(() -> {})
              : CompletableFuture.completedStage(null);
      recorder.stop();
    }
    return recordingStopped;
  }

  /** Closes the port. The stage completes when the running requests have been answered. */
  public synchronized CompletionStage<Void> stop() {
    if (stopped == null) {
      suspend("the peer is stopping");
      stopped = http == null ? CompletableFuture.completedStage(null) : http.stop();
    }
    return stopped;
  }

  /** Returns the HTTP server, after {@link #start}. */
  public HttpServer http() {
    return http;
  }

  /** Returns the peer as the routes see it. */
  public MeshApi api() {
    return api;
  }

  /** Returns the peer in the current actor system; empty while there is none. */
  public Optional<Mesh> mesh() {
    return Optional.ofNullable(mesh);
  }

  /** Returns the lifecycle of the current peer; empty while there is no actor system. */
  Optional<PeerLifecycle> lifecycle() {
    return mesh().map(present -> Peer.get(present.system()).lifecycle());
  }

  /** Returns the events that this peer has recorded, across all its actor systems. */
  public MeshEvents events() {
    return events;
  }

  Map<Metric, Double> metrics() {
    return NodeMetrics.of(mesh(), readOnlyPeriods, store);
  }

  MetricRecorder recorder() {
    return recorder;
  }

  Milestones milestones() {
    return milestones;
  }

  PeerId self() {
    return self;
  }

  /** Returns why {@link #mesh} is empty. */
  String waitReason() {
    return waitReason;
  }
}
