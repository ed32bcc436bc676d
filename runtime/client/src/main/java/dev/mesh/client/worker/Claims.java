package dev.mesh.client.worker;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.client.Reply;
import dev.mesh.client.lock.RemoteSession;
import dev.mesh.task.TaskHandler;
import dev.mesh.task.cache.RunCache;
import dev.mesh.task.json.runs.Claiming;
import dev.mesh.task.replay.host.RunInput;
import dev.mesh.workflow.KindHandler;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;

/**
 * The loop that claims tasks for all free slots, and starts their runs. One claim is under way at a
 * time, so that claims grow with the load. The loop has no thread while {@link IdleKinds} claims in
 * its place.
 */
final class Claims {
  private static final System.Logger LOG = System.getLogger(RemoteWorker.class.getName());

  /**
   * A kind is idle after this time without a task. The mesh remembers each set of kinds for as
   * long, so a shorter time would fill its auctions with old sets.
   */
  private static final long BUSY_NANOS = Duration.ofMinutes(1).toNanos();

  final Slots slots;
  final RunCache cache = new RunCache();
  private final SharedParts shared;
  private final Claimer claimer;
  private final IdleKinds idle;
  private final Reports reports;
  private final Declarations declarations;
  private final Executor pool;
  private final Instruments instruments;
  private final Map<String, TaskHandler> handlers = new ConcurrentHashMap<>();
  private volatile Optional<Thread> thread = Optional.empty();
  private volatile long busyUntilNanos = System.nanoTime();

  Claims(SharedParts shared, Slots slots, Executor pool, Instruments instruments) {
    this.shared = shared;
    this.slots = slots;
    this.claimer = new Claimer(shared, slots.size(), slots::isClosed);
    this.idle = shared.idleKinds(slots.size());
    this.reports = new Reports(shared.client, pool);
    this.declarations = new Declarations(shared.client);
    this.pool = pool;
    this.instruments = instruments;
  }

  /** Registers a handler. A claim that waits without its kind is replaced. */
  synchronized void handle(String kind, TaskHandler handler) {
    boolean isFirst = handlers.isEmpty();
    boolean isNew = handlers.put(kind, handler) == null;
    if (handler instanceof KindHandler<?, ?> typed && typed.kind().isExact()) {
      shared.declarer.execute(() -> declarations.declareExactEarly(kind));
    }
    if (isFirst) {
      startLoop();
    } else if (isNew) {
      claimer.cutShort();
    }
  }

  /** Lets an idle kind claim by itself again. */
  void wake() {
    busyUntilNanos = System.nanoTime() + BUSY_NANOS;
    startLoop();
  }

  private synchronized void startLoop() {
    thread = Optional.of(startThread(this::run));
  }

  /** Starts a thread that keeps the JVM alive. */
  static Thread startThread(Runnable loop) {
    Thread started = new Thread(loop, "mesh-worker-claims");
    started.setDaemon(false);
    started.start();
    return started;
  }

  /** Claims no more, and waits for the end of the last claim for at most {@code limit}. */
  void stop(Duration limit) throws InterruptedException {
    slots.close();
    cache.close();
    slots.alive().forEach(RemoteRun::handOver);
    claimer.cutShort();
    idle.leave(this, limit);
    if (thread.isPresent()) {
      thread.get().join(limit.toMillis());
    }
  }

  private void run() {
    boolean isAnswered;
    do {
      Slots.Room room = slots.awaitRoom();
      if (room.tasks() == 0) {
        room.deliverSingly();
        return;
      }
      isAnswered = claim(room);
      adoptStrays();
    } while (!(isAnswered && isIdle() && idle.tryJoin(this)));
  }

  boolean isIdle() {
    return System.nanoTime() - busyUntilNanos >= 0 && slots.isEmpty();
  }

  private boolean claim(Slots.Room room) {
    retireDoubted();
    try {
      return claimer.claim(
          kinds(),
          room,
          isIdle() ? idle.timeToJoin() : Claimer.WAIT,
          (tasks, session) -> {
            room.results().forEach(it -> slots.reported(it.run(), false));
            tasks.forEach(it -> start(it, session));
          });
    } catch (RuntimeException e) {
      slots.awaitClose(claimer.noteFailure(e));
      return false;
    }
  }

  private void retireDoubted() {
    shared.sessions.retireIf(slots::isDoubted, kinds());
  }

  /** Runs the tasks of lost claims. Call this only while no claim counts on the free slots. */
  void adoptStrays() {
    retireDoubted();
    try {
      for (Strays.Stray stray : shared.strays.take(kinds())) {
        String id = stray.task().id();
        // The search may have overtaken the answer to a claim.
        if (slots.hasRoom() && slots.unreported().stream().noneMatch(it -> it.id().equals(id))) {
          claimById(id, stray.session());
        }
      }
    } catch (RuntimeException e) {
      LOG.log(Level.DEBUG, "the search for lost tasks is put off: {0}", e.getMessage());
    }
  }

  Set<String> kinds() {
    return handlers.keySet();
  }

  boolean handles(String kind) {
    return handlers.containsKey(kind);
  }

  /** Asks for one task, and runs it even if no slot is free. Any thread may call this. */
  void claimById(String id, RemoteSession session) {
    claimer.claimById(kinds(), id, session).forEach(it -> start(it, session));
  }

  void start(JsonNode json, RemoteSession session) {
    busyUntilNanos = System.nanoTime() + BUSY_NANOS;
    Claiming.Run claimed = Reply.of(json, Claiming.Run.class).value();
    RunInput task = input(claimed);
    RemoteRun run =
        new RemoteRun(
            task,
            claimed.featureLevel(),
            session,
            shared.client,
            reports,
            declarations,
            slots,
            cache,
            pool,
            instruments);
    slots.add(run);
    if (!session.isAlive()) {
      run.stop();
    } else if (slots.isClosed()) {
      run.handOver();
    }
    pool.execute(() -> run.run(handlers.get(task.kind())));
  }

  private static RunInput input(Claiming.Run run) {
    return RunInput.of(
        run.task(),
        new Claiming.History(run.steps(), run.moreSteps()).toPage(),
        Integer.MAX_VALUE, // only the peers know the largest result, and they refuse a larger one
        run.batch(),
        run.attempt());
  }

  Optional<String> denial() {
    return claimer.denial();
  }
}
