package dev.mesh.task.replay.calls;

import dev.mesh.task.replay.flow.CallGate;
import dev.mesh.task.replay.flow.CallObserver;
import dev.mesh.task.replay.flow.RunThreads;
import dev.mesh.task.replay.flow.StepRunner;
import dev.mesh.task.replay.history.RunEnd;
import dev.mesh.task.replay.history.RunWarnings;
import dev.mesh.task.usercode.LostWork;
import dev.mesh.task.usercode.Returned;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Waits for the work that the handler and the steps of one run return. Thread-safe. */
public final class ReturnedWork {
  /** For so many checks after the end of its run, a handler's work may still end by itself. */
  private static final int PATIENCE = 4;

  private final RunEnd end;
  private final CallGate gate;
  private final RunThreads threads;
  private final StepRunner steps;
  private final Supplier<CallObserver> observer;
  private final RunWarnings warnings;
  private final BooleanSupplier awaitsOnlyStages;
  private final BooleanSupplier settles;

  public ReturnedWork(
      RunEnd end,
      CallGate gate,
      RunThreads threads,
      StepRunner steps,
      Supplier<CallObserver> observer,
      RunWarnings warnings,
      BooleanSupplier awaitsOnlyStages,
      BooleanSupplier settles) {
    this.settles = settles;
    this.end = end;
    this.gate = gate;
    this.steps = steps;
    this.threads = threads;
    this.observer = observer;
    this.warnings = warnings;
    this.awaitsOnlyStages = awaitsOnlyStages;
  }

  /** Ends the wait for a handler's work that has lost the error with which its run has ended. */
  private final class HandlerWatcher implements Returned.Watcher {
    private int checks;

    @Override
    public void check() {
      end.checkNotStopped();
      checks = end.isDecided() && gate.isBetweenCalls() && !threads.hasGuests() ? checks + 1 : 0;
      if (checks >= PATIENCE) {
        end.checkGoesOn();
      }
    }

    @Override
    public void beforeSubscription(Object work) throws Exception {
      observer.get().beforeSubscription(work);
    }
  }

  public Object ofHandler(Object returned) throws Exception {
    return valueOf(returned, new HandlerWatcher());
  }

  private Object valueOf(Object returned, Returned.Watcher watcher) throws Exception {
    return awaitsOnlyStages.getAsBoolean() && !(returned instanceof CompletionStage)
        ? returned
        : Returned.valueOf(returned, watcher);
  }

  /**
   * Returns the result of a handler's stage, which need not support {@code toCompletableFuture}.
   */
  public byte[] ofStage(CompletionStage<byte[]> stage) throws Throwable {
    CountDownLatch ended = new CountDownLatch(1);
    AtomicReference<byte[]> result = new AtomicReference<>();
    AtomicReference<Throwable> error = new AtomicReference<>();
    stage.whenComplete((value, failure) -> {
      result.set(value);
      error.set(failure);
      ended.countDown();
    });
    HandlerWatcher watcher = new HandlerWatcher();
    while (ended.getCount() > 0 && !ended.await(Returned.CHECK_MILLIS, TimeUnit.MILLISECONDS)) {
      watcher.check();
    }
    if (error.get() != null) {
      throw error.get();
    }
    return result.get();
  }

  /**
   * Awaits what the work of a step has returned. A plain {@code Future} is not awaited, because
   * programs start work in the background like that. No interrupt reaches the work behind a stage,
   * so the step of a stopped run lasts as long as that work.
   */
  public Object ofStep(String step, Object returned) throws Exception {
    if (returned instanceof Future && !(returned instanceof CompletionStage)) {
      warnings.add(
          "step '%s' has returned a Future, and counts as done whatever becomes of that work; wait for the Future inside the step"
              .formatted(step));
      return returned;
    }
    Object value = ofJob(returned);
    checkNoneIsLost("step '" + step + "'", value);
    return value;
  }

  /** Works like {@link #ofStep}, but awaits a plain {@code Future}, as for any handler. */
  public Object ofJob(Object returned) throws Exception {
    return valueOf(
        returned,
        new Returned.Watcher() {
          @Override
          public void abandon(Future<?> work) {
            if (settles.getAsBoolean()) {
              threads.stayUntil(work::isDone);
              if (!work.isDone()) {
                steps.tries.interruptedStep().ifPresent(steps.lost::addOverdue);
              }
            } else {
              threads.lingerUntil(work::isDone);
            }
          }
        });
  }

  /** Warns if a result has work in it. */
  public void checkNoneIsLost(String who, Object result) {
    LostWork.in(result)
        .ifPresent(it ->
            warnings.add(
                "%s has returned %s, which the mesh neither runs nor awaits; finish that work before the return"
                    .formatted(who, it)));
  }
}
