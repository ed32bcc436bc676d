package dev.mesh.protocols.tasks.simulation;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.simulation.SeededRandom;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Answer.Reason;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.ContentCall;
import dev.mesh.protocols.tasks.simulation.Scenario.Feature;
import dev.mesh.protocols.tasks.spec.TaskContent;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongFunction;

/** The applications that send signals and requests. */
final class Senders {
  private final World world;
  private final SeededRandom draws;
  private final Submitters submitters;
  private final Operator operator;
  private final Readers readers;

  // The calls that have been sent, and may be sent again.
  private final List<ContentCall.Signal> signals = new ArrayList<>();
  private final List<Runnable> starts = new ArrayList<>();

  Senders(World world, Submitters submitters, Operator operator, Readers readers) {
    this.world = world;
    this.draws = world.draws;
    this.submitters = submitters;
    this.operator = operator;
    this.readers = readers;
  }

  /** Sends a few signals, or repeats an earlier one with the same or another value. */
  void signalAny() {
    if (!signals.isEmpty() && draws.chance(30)) {
      ContentCall.Signal it = draws.pick(signals);
      Bytes value = draws.chance(70) ? it.value() : Bytes.utf8("another value");
      send(new ContentCall.Signal(0, it.id(), it.name(), it.signalId(), value), answer -> {});
    } else {
      String id = world.anyId(it -> it.isOpen() && !it.plan.actions.isEmpty());
      for (int left = id.contains(":cleanup") ? 0 : 1 + draws.below(4); left > 0; left--) {
        send(
            draw(id, draws.chance(80) ? Handler.SIGNAL : "unread", draws.chance(75)), answer -> {});
      }
    }
  }

  /** Sends a signal under the id of a cancelled task. */
  void sendToCleanup(String id) {
    send(draw(id, "unread", true), answer -> {});
  }

  /**
   * Sends the signal that a task waits for, and cancels the task if it has no room for the signal.
   *
   * @param number the place of the signal in the task's queue, from 1
   */
  void sendAwaited(String id, int number) {
    ContentCall.Signal signal = draw(id, Handler.SIGNAL, number > 1 || draws.chance(50));
    ContentCall.Signal small =
        new ContentCall.Signal(
            0, id, signal.name(), signal.signalId(), Bytes.utf8("value " + signals.size()));
    send(
        small,
        answer -> {
          if (answer instanceof Answer.Refused it
              && (it.reason() == Reason.INVALID || it.reason() == Reason.FULL)) {
            operator.cancel(id);
          }
        });
  }

  /** Signals a task or starts it, or repeats such a call. */
  void signalOrStart() {
    if (starts.isEmpty() || draws.chance(70)) {
      Plan plan = submitters.planForSignal();
      ContentCall.Signal signal = draw(world.plans.rootId(plan.root), Handler.SIGNAL, true);
      starts.add(() -> call(signal, Optional.of(plan.content()), answer -> {}));
      starts.get(starts.size() - 1).run();
    } else {
      draws.pick(starts).run();
    }
  }

  private ContentCall.Signal draw(String id, String name, boolean isQueued) {
    String padding = world.chance(Feature.LONG_VALUES, 30) ? ".".repeat(draws.below(1_500)) : "";
    Bytes value = world.values.inlineOrLarge(Bytes.utf8("value " + signals.size() + padding));
    Optional<String> signalId = Optional.of("id" + signals.size()).filter(any -> isQueued);
    signals.add(new ContentCall.Signal(0, id, name, signalId, value));
    return signals.get(signals.size() - 1);
  }

  private void send(ContentCall.Signal signal, Consumer<Answer> then) {
    call(signal, Optional.empty(), then);
  }

  private void call(ContentCall.Signal it, Optional<TaskContent> start, Consumer<Answer> then) {
    LongFunction<Call> call =
        number -> {
          ContentCall.Signal signal =
              new ContentCall.Signal(
                  number,
                  it.id(),
                  it.name(),
                  it.signalId(),
                  it.value(),
                  world.ledgerOf(it.id()).isAtLevel3() && number % 2 == 0);
          return start.isPresent() ? new ContentCall.SignalOrStart(signal, start.get()) : signal;
        };
    Consumer<Answer> thenAwaitReply =
        answer -> {
          then.accept(answer);
          if (answer instanceof Answer.Found
              && it.signalId().isPresent()
              && world.chance(Feature.REQUESTS, 80)) {
            readers.awaitReply(it);
          }
        };
    List<Bytes> values = List.of(it.value(), start.map(TaskContent::payload).orElse(Bytes.EMPTY));
    world.values.upload(
        world.anyPeer(),
        it.id(),
        Plan.WORK,
        values,
        () -> world.callers.call(it.id(), call, thenAwaitReply));
  }
}
