package dev.mesh.multijvm.judge.stages;

import dev.mesh.client.ClientException;
import dev.mesh.client.RemoteMesh;
import dev.mesh.client.worker.RemoteWorkflows;
import dev.mesh.client.worker.WorkerOptions;
import dev.mesh.multijvm.judge.oracle.Oracle;
import dev.mesh.multijvm.judge.programs.Dialect;
import dev.mesh.multijvm.judge.programs.Event;
import dev.mesh.multijvm.judge.programs.Node;
import dev.mesh.multijvm.judge.world.Log;
import dev.mesh.multijvm.judge.world.Play;
import dev.mesh.task.TaskView;
import dev.mesh.workflow.Workflows;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;

/** A real mesh with workers in all dialects. Many threads may play at once. */
public final class Peers implements Venue {
  private static final Duration TICK = Duration.ofMillis(100);

  /** A kill hits all plays of a worker, and they need the time to go on. */
  private static final Duration BETWEEN_KILLS = Duration.ofSeconds(45);

  private final RemoteMesh mesh;
  private final Workflows client;
  private final Workers workers;
  private final boolean isRough;
  private final String prefix = "j" + Long.toString(System.currentTimeMillis(), 36);
  private final AtomicInteger plays = new AtomicInteger();
  private volatile Instant nextKill = Instant.now();

  /**
   * Starts the workers.
   *
   * @param mesh takes the callers' requests, and must give fresh answers
   * @param isRough whether peers fail, and programs may stop and kill the guests
   */
  public Peers(RemoteMesh mesh, String workerUrls, boolean isRough) {
    this.mesh = mesh;
    this.isRough = isRough;
    client = RemoteWorkflows.of(mesh, WorkerOptions.DEFAULT);
    workers = new Workers(workerUrls);
  }

  @Override
  public Log play(Node program, Dialect dialect) {
    Play play =
        new Play(prefix + plays.incrementAndGet() + "-", program, dialect, new Calls(dialect));
    workers.plays.put(play.log.play, play);
    if (isRough) {
      play.log.happen(Event.FREEZE);
    }
    try {
      return play.run(Oracle::judge);
    } finally {
      workers.plays.remove(play.log.play);
    }
  }

  @Override
  public void close() {
    try (client) {
      workers.close();
    }
  }

  private final class Calls extends JavaCalls {
    private final Dialect dialect;

    Calls(Dialect dialect) {
      super(client);
      this.dialect = dialect;
    }

    /** The patience outlasts the mesh's wait for a lost try, or the recovery from a fault. */
    @Override
    public Pace pace() {
      return new Pace(false, TICK, TICK.multipliedBy(3), Duration.ofSeconds(isRough ? 200 : 90));
    }

    @Override
    public List<Dialect> otherDialects() {
      return List.of(Dialect.values());
    }

    @Override
    Instant now() {
      return Instant.now();
    }

    @Override
    Optional<TaskView> view(TaskView listed) {
      return ClientException.unless("not-found", () -> mesh.task(listed.id()));
    }

    @Override
    void signalWithoutId(String task, String name, byte[] value) {
      mesh.signal(task, name, value);
    }

    @Override
    public void retry(String task) {
      call(() -> mesh.retry(task));
    }

    @Override
    public void skip(String task) {
      call(() -> mesh.skip(task));
    }

    @Override
    public void deploy(String play, List<String> code) {
      workers.deploy(play, code);
    }

    @Override
    public void pass(Duration time) {
      try {
        Thread.sleep(time.toMillis());
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new Refusal("the test has ended");
      }
    }

    @Override
    public boolean can(Event event) {
      return switch (event) {
        case STOP, KILL -> isRough && dialect != Dialect.JAVA && Instant.now().isAfter(nextKill);
        case FREEZE, NEW_LEADER, PROMOTE -> false;
        case SIGNAL_WITHOUT_ID, TERMINATE_ROOT -> !isRough; // neither is safe to repeat
        default -> true;
      };
    }

    @Override
    public void disturb(Event event) {
      nextKill = Instant.now().plus(BETWEEN_KILLS);
      workers.replace(dialect, event);
    }

    @Override
    public boolean isCallerInterrupted() {
      return false;
    }
  }
}
