package dev.mesh.task.replay.calls;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.json.JsonValues;
import dev.mesh.json.roundtrip.WrittenValue;
import dev.mesh.json.roundtrip.WrittenValue.Classes;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.task.replay.flow.CallId;
import dev.mesh.task.replay.flow.CallObserver;
import dev.mesh.task.replay.flow.Cancellation;
import dev.mesh.task.replay.flow.Scope;
import dev.mesh.task.replay.flow.StepRunner;
import dev.mesh.task.replay.history.Awaitable;
import dev.mesh.task.replay.history.HandlerRules;
import dev.mesh.task.replay.history.StepWork;
import dev.mesh.task.steps.Checkpoint;
import dev.mesh.task.steps.Pending;
import dev.mesh.task.steps.Step;
import dev.mesh.task.steps.Undo;
import dev.mesh.workflow.Values;
import java.lang.reflect.Type;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Supplier;

/** The calls of a handler that start and give up steps. {@link StepRunner} runs these steps. */
public final class StepCalls {
  /** Says where the step of a typed kind must not be, for all runs in this JVM. */
  public static volatile Supplier<Optional<String>> guard = Optional::empty;

  /** The work of a step, which learns the name of its entry only when the step is added. */
  private interface Body {
    byte[] run(String entry, Checkpoint checkpoint) throws Exception;
  }

  /** Puts the work of a step into the context that the calling thread has now. */
  public interface Surroundings {
    Callable<byte[]> wrap(String entry, Callable<byte[]> work);
  }

  private final Calls calls;
  private final StepRunner steps;
  private final Checkpoints checkpoints;
  private final Cancellation cancels;
  private final Supplier<HandlerRules> rules;
  private final Surroundings surroundings;
  private final ReturnedWork returned;
  private final Supplier<CallObserver> observer;

  public StepCalls(
      Calls calls,
      StepRunner steps,
      Checkpoints checkpoints,
      Cancellation cancels,
      Supplier<HandlerRules> rules,
      Surroundings surroundings,
      ReturnedWork returned,
      Supplier<CallObserver> observer) {
    this.surroundings = surroundings;
    this.returned = returned;
    this.observer = observer;
    this.calls = calls;
    this.steps = steps;
    this.checkpoints = checkpoints;
    this.cancels = cancels;
    this.rules = rules;
  }

  public byte[] run(String name, CallId id, Callable<byte[]> work) throws Exception {
    if (rules.get().policy().isPresent()) {
      return start(Step.of(name, byte[].class, work), id).get();
    }
    return calls
        .gate()
        .call(() ->
            calls.valueOf(
                add(Step.of(name, byte[].class, work), id, (entry, checkpoint) -> work.call())));
  }

  public <T> Pending<T> start(Step<T> given, CallId id) {
    Step<T> step = rules.get().policy().map(it -> it.withRetries(given)).orElse(given);
    Body work =
        (entry, checkpoint) ->
            bytesOf(entry, returned.ofStep(entry, step.run(checkpoint)), step.type());
    return calls.handles().typed(calls.gate().quietCall(() -> add(step, id, work)), step.type());
  }

  private byte[] bytesOf(String step, Object result, Type type) {
    try {
      if (rules.get().keepsBytesAndTexts() && type == byte[].class) {
        return Values.write(result, type, Classes.LOST).bytes().toArray();
      }
      WrittenValue written = calls.values().writeResult(type == Void.class ? null : result, type);
      Bytes bytes = calls.values().accept("the result of step '%s'".formatted(step), written);
      if (written.hasClasses()) {
        steps.expectAdditions(step);
      }
      return bytes.toArray();
    } catch (IllegalArgumentException e) {
      throw new StepRunner.UnusableResult("the mesh " + e.getMessage());
    }
  }

  /**
   * Runs a step of the library's own, whose result no mapper of the application touches.
   *
   * @param call the name of the handler's call, like {@code now}
   */
  public JsonNode draw(String call, Supplier<Object> value) {
    Callable<byte[]> work = () -> JsonValues.write(value.get()).toArray();
    Scope scope = calls.scopes().current();
    boolean isShielded = scope.isShielded();
    Callable<byte[]> draw =
        () -> {
          Step<byte[]> given = Step.of(calls.names().ofDraw(call), byte[].class, work);
          StepWork step = add(given, CallId.NONE, (entry, checkpoint) -> work.call());
          step.isShielded = isShielded;
          return calls.valueOf(step);
        };
    // An exact run gets no cancel from these calls.
    byte[] json =
        calls.gate().quietCall(rules.get().isExact() ? () -> scope.callShielded(draw) : draw);
    return JsonValues.read(Bytes.wrap(json), JsonNode.class);
  }

  private <T> StepWork add(Step<T> given, CallId id, Body body) {
    if (given.undo().isPresent()) {
      calls.checkMayGiveUndo("gives step '%s' an undo".formatted(given.name()));
    }
    if (given.isRepeatable() && !rules.get().hasExactKind()) {
      throw calls
          .end()
          .refuse(
              "step '%s' is repeatable, but its kind is not exact; give the kind exact()"
                  .formatted(given.name()));
    }
    cancels.checkMayStart();
    Optional<String> obstacle = rules.get().guardsSteps() ? guard.get() : Optional.empty();
    if (obstacle.isPresent()) {
      throw calls.end().refuse("the step '%s' is %s".formatted(given.name(), obstacle.get()));
    }
    observer.get().beforeStep(given);
    String entry = calls.names().ofStep(given, id);
    calls.host().noteCall(entry, given.code());
    checkpoints.load();
    Callable<byte[]> work =
        () -> body.run(entry, checkpoints.of(entry, steps.sources.ofThisStep()));
    StepWork step =
        new StepWork(
            entry,
            steps.hasResult(entry) ? work : surroundings.wrap(entry, work),
            given,
            rules.get());
    step.isShielded = cancels.isShielded();
    steps.add(step);
    calls.register(step, id, given.undo().map(undo -> () -> undo.run(undone(step, given.type()))));
    observer.get().onStepAdded(given, step);
    return step;
  }

  private <T> Undo.Was<T> undone(StepWork step, Type type) {
    return new UndoneCall<>(
        () -> steps.tries.keyOf(step), steps.resultOf(step), calls.handles().<T>typed(step, type));
  }

  public void giveUp(Pending<?> pending) {
    Awaitable awaitable = calls.handles().own(pending).awaitable;
    if (rules.get().hasExactKind() && EntryKind.of(awaitable.entry()).isChild()) {
      pending.cancel();
      return;
    }
    if (!(awaitable instanceof StepWork step)) {
      throw calls
          .end()
          .refuse(
              "the handler gives up '%s', which is no step; give up only what start(Step) has returned"
                  .formatted(awaitable.entry()));
    }
    calls.gate().quietRun(() -> steps.giveUp(step));
  }
}
