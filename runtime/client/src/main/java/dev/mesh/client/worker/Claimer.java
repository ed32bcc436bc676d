package dev.mesh.client.worker;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.client.ClientException;
import dev.mesh.client.MeshClient;
import dev.mesh.client.lock.RemoteSession;
import dev.mesh.task.json.runs.Claiming;
import dev.mesh.task.json.runs.LoadHeader;
import dev.mesh.task.json.runs.ResultJson;
import dev.mesh.task.telemetry.ProcessorLoad;
import dev.mesh.wire.Refusal;
import dev.mesh.wire.Wire;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Sends one waiting claim at a time, and deals with its failures. {@link Claims} and {@link
 * IdleKinds} each have one. Other threads may cut the claim short, and may claim by id.
 */
final class Claimer {
  static final Duration WAIT = Duration.ofSeconds(10);

  private static final System.Logger LOG = System.getLogger(RemoteWorker.class.getName());
  private static final String WORK = "/v1/work";
  private static final Set<String> DENIALS = Set.of("unauthorized", "forbidden");
  private static final long FIRST_PAUSE_MILLIS = 50;
  private static final long LONGEST_PAUSE_MILLIS = 2_000;

  private final SharedParts shared;
  private final MeshClient waitingClient;
  private final int slots;
  private final BooleanSupplier isUnwanted;

  /** Empty if the access token has a name, which the mesh then uses. */
  private volatile Optional<String> name;

  /** Whether {@link #cutShort} has ended the present claim. */
  private boolean wasInterrupted;

  private long pauseMillis;
  private String lastProblem = "";
  private volatile Optional<String> denial = Optional.empty();

  /** The thread that waits for a peer, and so may be interrupted. Guarded by this object. */
  private Optional<Thread> asking = Optional.empty();

  /**
   * @param isUnwanted says whether a kind of the claim that is about to leave has closed
   */
  Claimer(SharedParts shared, int slots, BooleanSupplier isUnwanted) {
    this.shared = shared;
    this.waitingClient =
        shared.client.withTimeouts(Duration.ZERO, WAIT.plus(RemoteWorker.ANSWER_TIMEOUT));
    this.slots = slots;
    this.isUnwanted = isUnwanted;
    this.name = Optional.of(shared.name);
  }

  synchronized void cutShort() {
    asking.ifPresent(Thread::interrupt);
  }

  /**
   * Sends a claim, and passes its tasks on. Without an answer, its results are sent singly.
   *
   * @return false if the claim has failed, and the next one may follow at once
   */
  boolean claim(
      Set<String> kinds, Slots.Room room, Duration wait, BiConsumer<JsonNode, RemoteSession> take) {
    boolean isAnswered = false;
    wasInterrupted = false;
    try {
      RemoteSession session = shared.sessions.acquire(this);
      JsonNode tasks = ask(() -> request(kinds, session, Optional.empty(), room, wait));
      isAnswered = true;
      noteRecovery();
      take.accept(tasks, session);
    } catch (ClientException e) {
      // A conflict may also be that of a result; the next claim then shows whether the session
      // lives.
      String code = e.code().orElse("");
      boolean hasNoSession = room.results().isEmpty() && code.equals("conflict");
      if (!e.outcomeKnown() || code.equals("unavailable") || hasNoSession) {
        shared.sessions.retireThatOf(this, kinds);
      }
      boolean isResultRefused = !room.results().isEmpty() && e.outcomeKnown() && !e.isTemporary();
      if (e.isAbout(Refusal.NAME) && shared.options.name().isEmpty() && name.isPresent()) {
        name = Optional.empty();
      } else if (!wasInterrupted && !isResultRefused) {
        throw e;
      }
    } finally {
      shared.sessions.release(this);
      if (!isAnswered) {
        room.deliverSingly();
      }
    }
    pauseMillis = 0;
    return isAnswered;
  }

  /** Writes the request late, so that a new kind is either in it, or cuts it short. */
  private JsonNode ask(Supplier<ObjectNode> request) {
    String load = LoadHeader.write(slots, ProcessorLoad.OF_JVM.percent(), shared.instance);
    synchronized (this) {
      asking = Optional.of(Thread.currentThread());
    }
    try {
      if (isUnwanted.getAsBoolean()) {
        cutShort();
      }
      return waitingClient.postOnce(
          WORK,
          Map.of(Claiming.SESSION_HEADER, Claiming.KEPT, LoadHeader.NAME, load),
          request.get());
    } finally {
      synchronized (this) {
        asking = Optional.empty();
        wasInterrupted = Thread.interrupted();
      }
    }
  }

  /** Asks for one task. The session that holds the task gets it again. */
  JsonNode claimById(Set<String> kinds, String id, RemoteSession session) {
    return shared.client.post(
        WORK, request(kinds, session, Optional.of(id), Slots.Room.of(1), Duration.ZERO));
  }

  private ObjectNode request(
      Set<String> kinds,
      RemoteSession session,
      Optional<String> task,
      Slots.Room room,
      Duration wait) {
    return Wire.write(
        new Claiming.Request(
            name,
            kinds,
            shared.options.capabilities(),
            task,
            Optional.of(room.tasks()),
            wait,
            Optional.empty(),
            Optional.of(session.id()),
            room.results().stream()
                .map(it ->
                    new Claiming.Result(
                        it.run().id(), ResultJson.of(it.run().token(), it.report())))
                .toList()));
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

  /** Logs a failure if it is new, and returns the milliseconds until the next claim. */
  long noteFailure(RuntimeException failure) {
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
    return pauseMillis;
  }
}
