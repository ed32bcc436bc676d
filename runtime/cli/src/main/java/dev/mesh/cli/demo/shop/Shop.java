package dev.mesh.cli.demo.shop;

import dev.mesh.client.ClientException;
import dev.mesh.client.RemoteMesh;
import dev.mesh.client.RemoteSchedule;
import dev.mesh.client.worker.RemoteWorker;
import dev.mesh.client.worker.RemoteWorkers;
import dev.mesh.client.worker.WorkerOptions;
import dev.mesh.task.HandlerThreads;
import dev.mesh.task.Task;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Workflows;
import java.time.Duration;
import java.util.Optional;
import java.util.logging.Logger;

/**
 * A small shop that keeps a mesh busy, so that each view of the live page has something to show.
 *
 * <ul>
 *   <li>{@link Batches}: a schedule, task groups, and tasks that wait for others
 *   <li>{@link Orders}: durable steps, a signal, children, and a failure with its undo
 *   <li>{@link Services}: jobs with a lock, and with retries
 *   <li>{@link Offers}: decisions
 *   <li>{@link ShopData}: the shared memory
 *   <li>{@link ScriptedAgent}: an agent's claims, reservations and votes
 * </ul>
 *
 * <p>The shop can run for days, even while a kind is paused. Its tasks have deadlines or end with
 * their parents, its schedules skip a time while the last run is open, and its keys are either
 * fixed or expire.
 */
public final class Shop implements AutoCloseable {
  /** How long a task may stay open, and how long a reservation lasts. */
  static final Duration LIFETIME = Duration.ofMinutes(10);

  /** Warns of each failed try with a stack. The shop fails on purpose, and the page shows that. */
  private static final Logger WORKER_LOG = Logger.getLogger(RemoteWorker.class.getName());

  private final RemoteMesh mesh;
  private final Duration beat;
  private final RemoteWorkers workers;
  private final Thread agent;

  /**
   * Prepares a shop, without opening it.
   *
   * @param beat the unit of time for the pretended work; a second is easy to follow
   */
  public Shop(RemoteMesh mesh, Duration beat) {
    this.mesh = mesh;
    this.beat = beat;
    this.workers =
        new RemoteWorkers(
            mesh,
            WorkerOptions.DEFAULT.name("shop-worker"),
            HandlerThreads.PLATFORM,
            Optional::empty);
    this.agent = new Thread(new ScriptedAgent(mesh.client(), beat), "shop-agent");
    agent.setDaemon(true);
  }

  /** Starts the worker, the agent and the schedules. Call it once. */
  public void open() {
    WORKER_LOG.setFilter(it -> it.getThrown() == null);
    ShopData data = new ShopData(mesh);
    Offers offers = new Offers(mesh, data);
    offers.putListPrices();
    Workflows workflows = workers.workflows();
    offers.register(workflows);
    new Services(mesh, workflows, beat).register();
    new Orders(data).register(workflows);
    new Batches(mesh, data, beat).register(workflows);
    schedule("orders", "every 30s", Batches.KIND);
    schedule("offers", "every 1m", Offers.KIND);
    agent.start();
  }

  private void schedule(String name, String when, Kind<Void, ?> kind) {
    Task task = kind.task(null).retries(3).untyped();
    mesh.schedules().put(RemoteSchedule.of(name, when, task).overlap(RemoteSchedule.Overlap.SKIP));
    // The first scheduled time may be now.
    ClientException.unless("conflict", () -> mesh.schedules().runNow(name));
  }

  /** Stops the worker and the agent. The schedules stay in the mesh. */
  @Override
  public void close() {
    agent.interrupt();
    workers.drain(Duration.ZERO);
  }
}
