package dev.mesh.client.worker;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.client.ClientException;
import dev.mesh.client.MeshClient;
import dev.mesh.client.RemoteMesh;
import dev.mesh.client.Reply;
import dev.mesh.client.lock.RemoteSession;
import dev.mesh.task.TaskHandler;
import dev.mesh.task.cache.RunCache;
import dev.mesh.task.json.runs.Claiming;
import dev.mesh.task.json.runs.LoadHeader;
import dev.mesh.task.json.runs.ResultJson;
import dev.mesh.task.replay.host.RunInput;
import dev.mesh.task.telemetry.ProcessorLoad;
import dev.mesh.wire.Refusal;
import dev.mesh.wire.Wire;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;

/**
 * The loop that claims tasks for all free slots, and starts their runs. One claim is under way at a
 * time, so that claims grow with the load.
 */
final class Claims {
  private static final System.Logger LOG = System.getLogger(RemoteWorker.class.getName());
  private static final String WORK = "/v1/work";
  private static final Set<String> DENIALS = Set.of("unauthorized", "forbidden");
  private static final Duration WAIT = Duration.ofSeconds(10);
  private static final long FIRST_PAUSE_MILLIS = 50;
  private static final long LONGEST_PAUSE_MILLIS = 2_000;

  private final MeshClient client;
  private final MeshClient waitingClient;
  private final String instance;
  private final WorkerOptions options;
  private final Slots slots;
  private final Sessions sessions;
  private final Strays strays;
  final RunCache cache = new RunCache();
  private final Reports reports;
  private final Declarations declarations;
  private final Executor pool;
  private final Instruments instruments;
  private final Map<String, TaskHandler> handlers = new ConcurrentHashMap<>();
  private final Thread thread = new Thread(this::run, "mesh-worker-claims");

  /** Empty if the access token has a name, which the mesh then uses. */
  private volatile Optional<String> name;

  /** Whether {@link #replaceClaim} has cut the present claim short. */
  private boolean wasInterrupted;

  private long pauseMillis;
  private String lastProblem = "";
  private volatile Optional<String> denial = Optional.empty();

  /** Whether the thread waits for a peer, and so may be interrupted. Guarded by this object. */
  private boolean isAsking;

  Claims(
      MeshClient client,
      String name,
      String instance,
      WorkerOptions options,
      Slots slots,
      Sessions sessions,
      Executor pool,
      Instruments instruments) {
    this.client = client;
    this.waitingClient = client.withTimeouts(Duration.ZERO, WAIT.plus(RemoteWorker.ANSWER_TIMEOUT));
    this.name = Optional.of(name);
    this.instance = instance;
    this.options = options;
    this.slots = slots;
    this.sessions = sessions;
    this.strays = new Strays(new RemoteMesh(client), sessions, slots);
    this.reports = new Reports(client, pool);
    this.declarations = new Declarations(client);
    this.pool = pool;
    this.instruments = instruments;
    thread.setDaemon(false);
  }

  /** Registers a handler. A claim that waits without its kind is replaced. */
  synchronized void handle(String kind, TaskHandler handler) {
    boolean isFirst = handlers.isEmpty();
    boolean isNew = handlers.put(kind, handler) == null;
    if (isFirst) {
      thread.start();
    } else if (isNew) {
      replaceClaim();
    }
  }

  private synchronized void replaceClaim() {
    if (isAsking) {
      thread.interrupt();
    }
  }

  /** Claims no more, and waits for the thread for at most {@code limit}. */
  void stop(Duration limit) throws InterruptedException {
    slots.close();
    cache.close();
    slots.alive().forEach(RemoteRun::handOver);
    replaceClaim();
    thread.join(limit.toMillis());
  }

  private void run() {
    while (true) {
      Slots.Room room = slots.awaitRoom();
      if (room.tasks() == 0) {
        deliverSingly(room.results());
        sessions.retire();
        sessions.closeUnused();
        return;
      }
      try {
        claim(room);
        pauseMillis = 0;
      } catch (RuntimeException e) {
        pauseAfter(e);
      }
      adoptStrays();
    }
  }

  private void adoptStrays() {
    try {
      strays.find().forEach(this::adopt);
    } catch (RuntimeException e) {
      LOG.log(Level.DEBUG, "the search for lost tasks is put off: {0}", e.getMessage());
    }
  }

  private void claim(Slots.Room room) {
    boolean isAnswered = false;
    wasInterrupted = false;
    try {
      RemoteSession session = sessions.forClaim(this::replaceClaim);
      JsonNode tasks = ask(session, room);
      isAnswered = true;
      noteRecovery();
      room.results().forEach(it -> slots.reported(it.run(), false));
      start(tasks, session);
    } catch (ClientException e) {
      // A conflict may also be that of a result; the next claim then shows whether the session
      // lives.
      String code = e.code().orElse("");
      boolean hasNoSession = room.results().isEmpty() && code.equals("conflict");
      if (!e.outcomeKnown() || code.equals("unavailable") || hasNoSession) {
        sessions.retire();
      }
      boolean isResultRefused = !room.results().isEmpty() && e.outcomeKnown() && !e.isTemporary();
      if (!wasInterrupted && !isResultRefused) {
        throw e;
      }
    } finally {
      if (!isAnswered) {
        deliverSingly(room.results());
      }
    }
  }

  private JsonNode ask(RemoteSession session, Slots.Room room) {
    String load = LoadHeader.write(slots.size(), ProcessorLoad.OF_JVM.percent(), instance);
    synchronized (this) {
      isAsking = true;
      if (slots.isClosed()) {
        thread.interrupt();
      }
    }
    try {
      return waitingClient.postOnce(
          WORK,
          Map.of(Claiming.SESSION_HEADER, Claiming.KEPT, LoadHeader.NAME, load),
          request(session, Optional.empty(), room, WAIT));
    } finally {
      synchronized (this) {
        isAsking = false;
        wasInterrupted = Thread.interrupted();
      }
    }
  }

  private ObjectNode request(
      RemoteSession session, Optional<String> task, Slots.Room room, Duration wait) {
    return Wire.write(
        new Claiming.Request(
            name,
            handlers.keySet(),
            Set.copyOf(options.capabilities()),
            task,
            Optional.of(room.tasks()),
            wait,
            Optional.empty(),
            Optional.of(session.id()),
            room.results().stream()
                .map(
                    it ->
                        new Claiming.Result(
                            it.run().id(), ResultJson.of(it.run().token(), it.report())))
                .toList()));
  }

  /** The session that holds a task gets it again. */
  private void adopt(Strays.Stray stray) {
    if (slots.hasRoom() && handles(stray.task().kind())) {
      claimById(stray.task().id(), stray.session());
    }
  }

  boolean handles(String kind) {
    return handlers.containsKey(kind);
  }

  /** Asks for one task, and runs it even if no slot is free. Any thread may call this. */
  void claimById(String id, RemoteSession session) {
    Slots.Room one = new Slots.Room(1, List.of());
    start(client.post(WORK, request(session, Optional.of(id), one, Duration.ZERO)), session);
  }

  private void start(JsonNode tasks, RemoteSession session) {
    for (JsonNode json : tasks) {
      Claiming.Run claimed = Reply.of(json, Claiming.Run.class).value();
      RunInput task = input(claimed);
      RemoteRun run =
          new RemoteRun(
              task,
              claimed.featureLevel(),
              session,
              client,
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
  }

  private static RunInput input(Claiming.Run run) {
    return RunInput.of(
        run.task(),
        new Claiming.History(run.steps(), run.moreSteps()).toPage(),
        Integer.MAX_VALUE, // only the peers know the largest result, and they refuse a larger one
        run.batch(),
        run.attempt());
  }

  private void deliverSingly(List<Slots.Result> results) {
    results.forEach(it -> pool.execute(() -> it.run().deliver(it.report())));
  }

  Optional<String> denial() {
    return denial;
  }

  private void noteRecovery() {
    denial = Optional.empty();
    if (!lastProblem.isEmpty()) {
      LOG.log(Level.INFO, "the worker can claim tasks again");
      lastProblem = "";
    }
  }

  private void pauseAfter(RuntimeException failure) {
    boolean hasOtherName = failure instanceof ClientException it && it.isAbout(Refusal.NAME);
    if (hasOtherName && options.name().isEmpty() && name.isPresent()) {
      name = Optional.empty();
      return;
    }
    // The worker itself deals with a claim that may have taken effect.
    String problem =
        String.valueOf(failure.getMessage()).replaceFirst("; the write may have .*", "");
    if (!problem.equals(lastProblem)) {
      LOG.log(Level.WARNING, "the worker cannot claim tasks, and tries again: {0}", problem);
    }
    lastProblem = problem;
    boolean isDenied =
        failure instanceof ClientException it && DENIALS.contains(it.code().orElse(""));
    denial = isDenied ? Optional.of(problem) : Optional.empty();
    pauseMillis = Math.min(Math.max(FIRST_PAUSE_MILLIS, 2 * pauseMillis), LONGEST_PAUSE_MILLIS);
    slots.awaitClose(pauseMillis);
  }
}
