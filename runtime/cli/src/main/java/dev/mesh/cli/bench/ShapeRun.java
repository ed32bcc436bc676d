package dev.mesh.cli.bench;

import dev.mesh.cli.bench.load.Counted;
import dev.mesh.cli.bench.load.HttpLoad;
import dev.mesh.cli.bench.load.HttpScript;
import dev.mesh.cli.client.Pause;
import dev.mesh.client.Credentials;
import dev.mesh.client.MeshClient;
import dev.mesh.client.RemoteMesh;
import dev.mesh.client.worker.RemoteWorkflows;
import dev.mesh.client.worker.WorkerOptions;
import dev.mesh.workflow.Workflows;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/** Loads running peers with one {@link BenchShape} after the other, and is their worker. */
final class ShapeRun implements AutoCloseable {
  static final int PAYLOAD_BYTES = 256;

  /** A load runs so long before it is measured, because all its clients begin at once. */
  private static final Duration RAMP = Duration.ofSeconds(2);

  private static final Duration WARM_UP_TURN = Duration.ofSeconds(3);
  private static final Duration DEADLINE = HttpScripts.WAIT.plusSeconds(5);

  /** At a fixed rate, so many clients keep a short stall from delaying the later starts. */
  private static final int MIN_CLIENTS_AT_RATE = 256;

  private final List<URI> peers;
  private final Workflows worker;
  private Optional<String> firstFailure = Optional.empty();

  ShapeRun(List<URI> peers) {
    this.peers = List.copyOf(peers);
    RemoteMesh mesh = new RemoteMesh(new MeshClient(peers, Credentials.NONE, DEADLINE));
    worker = RemoteWorkflows.of(mesh, WorkerOptions.DEFAULT);
    BenchShape.handleAll(worker);
  }

  /** Runs the shapes in turns, at full load. */
  void warmUp(List<BenchShape> shapes, Duration duration) {
    long endNanos = System.nanoTime() + duration.toNanos();
    for (int turn = 0; System.nanoTime() - endNanos < 0; turn++) {
      try (HttpLoad load = start(shapes.get(turn % shapes.size()), OptionalDouble.empty())) {
        Pause.millis(WARM_UP_TURN.toMillis());
        finish(load);
      }
    }
  }

  /**
   * Measures a shape for as long as {@code meanwhile} takes.
   *
   * @param perSecond empty for full load
   */
  Counted measure(BenchShape shape, OptionalDouble perSecond, Consumer<HttpLoad> meanwhile) {
    try (HttpLoad load = start(shape, perSecond)) {
      Pause.millis(RAMP.toMillis());
      load.take();
      meanwhile.accept(load);
      Counted counted = load.take();
      finish(load);
      return counted;
    }
  }

  private HttpLoad start(BenchShape shape, OptionalDouble perSecond) {
    int count = Math.max(shape.clients, perSecond.isPresent() ? MIN_CLIENTS_AT_RATE : 0);
    List<HttpScript> clients =
        IntStream.range(0, count)
            .<HttpScript>mapToObj(
                it -> new HttpScripts.Tasks(shape.kind(), it, PAYLOAD_BYTES, HttpScripts.WAIT))
            .toList();
    return new HttpLoad(peers, Optional.empty(), clients, DEADLINE, perSecond);
  }

  /** Lets the tasks of a load end, so that the next load does not pay for them. */
  private void finish(HttpLoad load) {
    load.drain();
    firstFailure = firstFailure.or(load::firstFailure);
  }

  /** Describes the first request that has failed, also in a warm-up. */
  Optional<String> firstFailure() {
    return firstFailure;
  }

  @Override
  public void close() {
    worker.close();
  }
}
