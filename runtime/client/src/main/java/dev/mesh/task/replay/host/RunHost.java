package dev.mesh.task.replay.host;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.data.Compat;
import dev.mesh.task.transfer.RunRoom;
import dev.mesh.task.transfer.ValueTransfers;
import dev.mesh.task.usercode.Delays;
import dev.mesh.task.usercode.Interceptors;
import dev.mesh.workflow.Door;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/** What a {@code HandlerRun} needs from its worker. */
public interface RunHost extends ValueTransfers.Store {
  /**
   * Returns when the ledger has stored the requests. Calls of this method never overlap.
   *
   * @throws java.util.concurrent.CancellationException if the run is over
   */
  void store(List<StepRequest> requests) throws InterruptedException;

  /**
   * Reads the task's history from a position on.
   *
   * @throws java.util.concurrent.CancellationException if the run is over
   */
  HistoryPage read(int from) throws InterruptedException;

  /**
   * Returns when the mesh knows the retention of the task's typed kind, or after a warning. Each
   * run of such a kind begins with this call if the mesh takes notes, so the worker remembers what
   * it has declared.
   *
   * @param retention empty for the default of typed kinds
   */
  default void declareRetention(Optional<Duration> retention) throws InterruptedException {}

  /** Returns the release whose behaviour the handler gets. */
  default Compat compat() {
    return Compat.RELEASE_05;
  }

  /**
   * Tells the mesh the release of the task's kind, if the worker has chosen a {@link #compat}. Each
   * run begins with this call from feature level 4 on, as with {@link #declareRetention}.
   */
  default void declareCompat(Compat ofKind) throws InterruptedException {}

  /** Tells the mesh that the task's kind is exact, before a run with a time to live for its key. */
  default void declareExact() throws InterruptedException {}

  /** Returns the room of the run in the heap; empty for a host that makes no run wait. */
  default Optional<RunRoom> room() {
    return Optional.empty();
  }

  /** Runs work that may block, such as a parallel step, on another thread. */
  void execute(Runnable work);

  /** Runs a handler that may outlive this host on another thread, see {@link Parking}. */
  default void executeKept(Runnable run) {
    Thread thread = new Thread(run, "mesh-kept-run");
    thread.setDaemon(true);
    thread.start();
  }

  /** Counts the thread of such a handler as this host's, until it runs the returned action. */
  default Runnable enterThread() {
    return () -> {};
  }

  /** Runs a short action after a time. */
  default void later(long millis, Runnable action) {
    Delays.run(millis, action);
  }

  /**
   * Works like {@link #later} for a time of the user's, which a test kit may skip. The action may
   * run several times.
   */
  default void after(Duration time, Runnable action) {
    Delays.run(time.toMillis(), action);
  }

  /** Returns the time for {@link dev.mesh.task.DurableSteps#now}. */
  default Instant now() {
    return Instant.now();
  }

  /** Returns the application's interceptors, if they apply to this run. */
  default Interceptors interceptors() {
    return new Interceptors();
  }

  /**
   * Returns the time that a try gets to obey the interrupt of its time-out, before its run ends.
   */
  default Duration graceOfTry() {
    return Duration.ofMillis(250);
  }

  /** Returns whether the run only checks a handler, so that all of it is a replay. */
  default boolean isDry() {
    return false;
  }

  /** Returns the calls with which a step reaches other tasks, with the worker's own rights. */
  default Door door() {
    throw new UnsupportedOperationException(getClass().getName() + " reaches no other tasks");
  }

  /** Calls the work of a step, on whichever thread it runs. */
  default byte[] inStep(String name, Callable<byte[]> work) throws Exception {
    return work.call();
  }

  /**
   * Does the run of a task in the {@code KeyBatch} of this one, so that the worker can trace it.
   */
  default RunOutput inBatch(RunInput task, Supplier<RunOutput> run) {
    return run.get();
  }

  /**
   * Learns the type of an outcome that the handler may ask for.
   *
   * @param check throws {@link IllegalArgumentException} if the stored value of an entry does not
   *     fit that type. It stores nothing, and also works after the run
   */
  default void noteType(String entry, BiConsumer<String, Bytes> check) {}

  /** Learns of each step with the object that does its work, and of each child with its task. */
  default void noteCall(String entry, Object given) {}

  /** Learns that the handler gets the value of an entry. The payload has the empty name. */
  default void noteRead(String entry) {}

  /** Returns why the handler cannot end its run for a wait, if there is a reason. */
  default Optional<String> obstacleToWait() {
    return Optional.empty();
  }

  /** Explains a failure to users. */
  String describe(Throwable failure);

  /** Logs a warning about the handler's code. */
  void warn(String message);

  /** Logs a failure with its stack and its causes. */
  default void warn(String message, Throwable failure) {
    warn(message);
  }

  /** Returns false for a handler of the mesh itself, whose error says all about a failure. */
  default boolean isForApplication() {
    return true;
  }

  /** Returns the feature level that the mesh had when the run began. */
  int level();

  @Override
  default boolean takesNotes() {
    return Behaviour.NOTES.isAt(level());
  }

  /** Returns whether repeatable steps, too, wait until the earlier results are stored. */
  default boolean storesEachStep() {
    return false;
  }

  void progress(String note);

  void print(String text);
}
