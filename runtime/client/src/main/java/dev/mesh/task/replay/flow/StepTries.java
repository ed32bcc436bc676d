package dev.mesh.task.replay.flow;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.task.replay.history.RunEnd;
import dev.mesh.task.replay.history.RunWarnings;
import dev.mesh.task.replay.history.StepWork;
import dev.mesh.task.replay.host.RunHost;
import dev.mesh.task.usercode.Interrupter;
import dev.mesh.task.usercode.WorkingTry;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Tells the work of a step its idempotency key and the number of its try, and interrupts that work
 * for a settling. Thread-safe.
 */
public final class StepTries {

  /** A working try. Its end clears {@code afterGrace}, so that no timer holds on to the run. */
  private record Try(
      StepWork step, int number, Interrupter thread, AtomicReference<Runnable> afterGrace) {}

  private final RunEnd end;
  private final RunHost host;
  private final RunWarnings warnings;
  private final Map<Thread, Try> working = new ConcurrentHashMap<>();

  private final Optional<String> seed;

  public StepTries(RunEnd end, RunHost host, RunWarnings warnings, Optional<String> seed) {
    this.host = host;
    this.warnings = warnings;
    this.seed = seed;
    this.end = end;
  }

  /** Returns the work of a step's next try, which keeps its number if it outlasts its time-out. */
  Callable<byte[]> next(StepWork step) {
    int number = step.tryNumber();
    return () -> {
      enter(new Try(step, number, Interrupter.ofThisThread(), new AtomicReference<>()));
      try {
        return step.body.call();
      } finally {
        leave(step);
      }
    };
  }

  /** Returns the try whose work this thread does. */
  public WorkingTry present() {
    Try present = ofThisThread("workingTry");
    StepWork step = present.step();
    return new WorkingTry() {
      @Override
      public Object include(Part part) throws Throwable {
        if (working.containsKey(Thread.currentThread())) {
          return part.call();
        }
        enter(new Try(step, present.number(), Interrupter.ofThisThread(), new AtomicReference<>()));
        try {
          return part.call();
        } finally {
          leave(step);
        }
      }

      @Override
      public boolean isInterrupted() {
        return step.isInterrupted;
      }
    };
  }

  private synchronized void enter(Try next) throws InterruptedException {
    if (next.step().isInterrupted) {
      throw new InterruptedException("step '%s' is no longer wanted".formatted(next.step().name));
    }
    working.put(Thread.currentThread(), next);
  }

  private synchronized void leave(StepWork step) {
    working.remove(Thread.currentThread()).afterGrace().set(() -> {});
    if (step.isInterrupted && !end.isStopped()) {
      Thread.interrupted(); // a result must still be stored
    }
  }

  /** Works like {@link #interrupt}, after the grace of a working try. */
  synchronized void halt(StepWork step) {
    Optional<Try> present =
        working.values().stream()
            .filter(it -> it.step().equals(step) && it.number() == step.tryNumber())
            .findAny();
    if (present.isEmpty() || step.grace.isZero() || step.isStanding) {
      interrupt(step);
    } else if (!step.isInGrace) {
      step.isInGrace = true;
      AtomicReference<Runnable> afterGrace = present.get().afterGrace();
      afterGrace.set(() -> endGrace(step));
      host.after(step.grace, () -> afterGrace.get().run());
    }
  }

  private void endGrace(StepWork step) {
    if (step.isInGrace && !step.isInterrupted && !end.isStopped()) {
      warnings.add(
          "step '%s' was interrupted after its grace of %d ms, and may still have its effect after its undo; raise undoGrace, or let the other system refuse the keys that were undone"
              .formatted(step.name, step.grace.toMillis()));
      interrupt(step);
    }
  }

  /** Interrupts the work of a step once, or keeps that work from beginning. */
  synchronized void interrupt(StepWork step) {
    if (!step.isInterrupted) {
      step.isInterrupted = true;
      working.values().stream()
          .filter(it -> it.step().equals(step))
          .forEach(it -> it.thread().interrupt());
    }
  }

  /** Returns whether this thread does the work of a step that was told to stop. */
  public boolean isInterrupted() {
    return interruptedStep().isPresent();
  }

  public Optional<StepWork> interruptedStep() {
    return Optional.ofNullable(working.get(Thread.currentThread()))
        .map(Try::step)
        .filter(it -> it.isInterrupted);
  }

  public void checkInside(String call) {
    ofThisThread(call);
  }

  public int number() {
    Try present = ofThisThread("tryNumber");
    present.step().hasAskedForTry = true;
    return present.number();
  }

  public String idempotencyKey() {
    return keyOf(ofThisThread("idempotencyKey").step());
  }

  public String keyOf(StepWork step) {
    return step.announcedKey.orElseGet(() -> deriveKey(step.name));
  }

  /**
   * Returns the key for an announcement. The replay of an export may lack the seed, and stores
   * nothing.
   */
  String keyToAnnounce(StepWork step) {
    return seed.isPresent() ? deriveKey(step.name) : UUID.randomUUID().toString();
  }

  /**
   * Returns the start of a hash of the task's seed and the step's entry, as a UUID of version 8.
   */
  private String deriveKey(String step) {
    if (seed.isEmpty()) {
      throw end.refuse(
          "step '%s' asks for its idempotency key, for which all peers need release 0.6; finish the upgrade, and retry this task"
              .formatted(step));
    }
    String hash = LargeValue.of(Bytes.utf8(seed.get() + " " + step)).sha256();
    long withVersion = (HexFormat.fromHexDigitsToLong(hash, 0, 16) & ~0xF000L) | 0x8000L;
    long withVariant = (HexFormat.fromHexDigitsToLong(hash, 16, 32) & ~(3L << 62)) | (2L << 62);
    return new UUID(withVersion, withVariant).toString();
  }

  private Try ofThisThread(String call) {
    Try present = working.get(Thread.currentThread());
    if (present == null) {
      throw end.refuse(
          "the handler calls %s() outside a step; call it inside the work of a step, on that step's thread"
              .formatted(call));
    }
    return present;
  }
}
