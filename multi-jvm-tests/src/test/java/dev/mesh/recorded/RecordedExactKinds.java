package dev.mesh.recorded;

import static dev.mesh.recorded.RecordedCalls.BRIEF;
import static dev.mesh.recorded.RecordedCalls.end;

import dev.mesh.recorded.RecordedWorkflows.Address;
import dev.mesh.recorded.RecordedWorkflows.Declined;
import dev.mesh.recorded.RecordedWorkflows.Registry;
import dev.mesh.recorded.RecordedWorkflows.Witness;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.TasksException;
import dev.mesh.task.steps.Cancelled;
import dev.mesh.task.steps.Pending;
import dev.mesh.task.steps.Step;
import dev.mesh.task.steps.StepStopped;
import dev.mesh.task.steps.Undo;
import dev.mesh.task.steps.Vote;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Listener;
import dev.mesh.workflow.Request;
import dev.mesh.workflow.Signal;
import dev.mesh.workflow.Steps;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;

/** The recorded workflows of exact kinds. An undo emits what it has got, and its own key. */
final class RecordedExactKinds {
  private static final Duration LONG = Duration.ofHours(1);
  private static final Kind<String, String> CHILD = exact("exact-child");
  private static final Signal<String> GO = Signal.of("go", String.class);
  private static final Signal<Integer> ADD = Signal.of("add", Integer.class);
  private static final Request<Integer, Address> PUT =
      Request.of("put", Integer.class, Address.class);

  private final Witness witness;

  RecordedExactKinds(Witness witness) {
    this.witness = witness;
  }

  void register(Registry registry) {
    registry.handle(CHILD, RecordedExactKinds::child);
    registry.handle(exact("exact-ids"), this::ids);
    registry.handle(exact("exact-calls"), RecordedExactKinds::calls);
    registry.handle(exact("exact-saga"), this::saga);
    registry.handle(exact("exact-flaky").retries(1), this::saga);
    registry.handle(exact("exact-crashed"), this::crashed);
    registry.handle(exact("exact-races"), this::races);
    registry.handle(exact("exact-basket"), this::basket);
    registry.handle(exact("exact-tally"), this::tally);
    registry.handle(exact("exact-drain"), RecordedExactKinds::drain);
    registry.handle(exact("exact-others"), RecordedExactKinds::others);
  }

  static Kind<String, String> exact(String name) {
    return RecordedCalls.kind(name).exact();
  }

  private static String child(String word, Steps steps) throws Exception {
    return switch (word) {
      case "decline" -> throw new Declined(3);
      case "wait" -> steps.signal(GO);
      default -> word;
    };
  }

  private String ids(String unused, Steps steps) throws Exception {
    List<Object> seen = new ArrayList<>();
    for (String guest : RecordedNamesakes.guests(steps.attempt() > 1)) {
      seen.add(steps.withId(guest + "@größe").step(step(steps, "mail")));
    }
    seen.add(steps.withId("long ".repeat(20)).step(step(steps, "mail")));
    seen.add(steps.withId(new UUID(0, 10)).step(step(steps, "mail")));
    steps.withId("").timer("grace", BRIEF).get();
    seen.add(steps.withId(7).start("ship", CHILD.task("seven")).get());
    seen.add(steps.withId(7).childId("ship"));
    seen.add(steps.start("own", CHILD.task("own").id(steps.id() + "-own")).get());
    seen.add(steps.withId(7).vote("vote", Vote.of("Ship?", 1, List.of("ada"), BRIEF)).status());
    return end(steps, seen);
  }

  private static String calls(String unused, Steps steps) throws Exception {
    List<Object> seen =
        new ArrayList<>(
            List.of(
                steps.isExact(), steps.isReplaying(), steps.now(), steps.uuid(), steps.random()));
    steps.retireVersion("old");
    seen.add(steps.version("new"));
    for (int floor : List.of(1, 2, 3)) {
      Step<Address> find = Step.of("find", Address.class, () -> new Address("Oslo", floor));
      seen.add(steps.withId(floor).step(find.repeatable()));
    }
    seen.add(
        steps.step("row", Map.class, () -> Map.of("id", new UUID(0, 7))).get("id") instanceof UUID);
    seen.add(
        steps.step(
            shaky(steps, "retried").retries(1).backoff(BRIEF, BRIEF).heartbeatTimeout(LONG)));
    seen.add(outcome(steps.start(shaky(steps, "refused").retries(1).doNotRetry(Declined.class))));
    seen.add(outcome(steps.start("declined", CHILD.task("decline"))));
    steps.signal(GO);
    steps.untag("stage");
    return seen + " " + steps.isReplaying();
  }

  /** Makes three calls with undos, and then ends as the payload says. */
  private String saga(String plan, Steps steps) throws Exception {
    steps.withId(7).step(undoable(steps, "reserve"));
    Undo<String> recall =
        was -> {
          undo(steps, "ship").run(was);
          if (plan.equals("stuck")) {
            steps.step(shaky(steps, "restock"));
          } else if (plan.equals("cancel")) {
            steps.signal("undo");
          }
        };
    steps.start("ship", CHILD.task("parcel"), recall).get();
    steps.setKeyState(steps.step(undoable(steps, "charge")));
    switch (plan) {
      case "stuck" -> throw new PermanentFailure("out of stock");
      case "throw" -> throw new Declined(2);
      case "fail" -> steps.step(shaky(steps, "pack").undo(undo(steps, "pack")));
      case "unwind" -> steps.unwind();
      case "shield" ->
          steps.uncancellable(() -> {
            steps.signal(GO);
            steps.step(undoable(steps, "seal"));
          });
      default -> {}
    }
    try {
      return steps.signal(GO);
    } catch (Cancelled cancel) {
      steps.uncancellable(() -> steps.step(step(steps, "warn")));
      return steps.step(step(steps, "forbidden"));
    }
  }

  private String crashed(String plan, Steps steps) throws Exception {
    Step<String> pay =
        Step.of("pay", String.class, work(steps, steps.attempt() == 1 ? "crash" : "pay"));
    steps.step((plan.equals("once") ? pay.atMostOnce() : pay).undo(undo(steps, "pay")));
    throw new PermanentFailure("out of stock");
  }

  /** Returns with one loser that has completed, and one that is still open. */
  private String races(String unused, Steps steps) throws Exception {
    Pending<String> needless = steps.start(undoable(steps, "needless"));
    needless.cancel();
    List<Object> seen = new ArrayList<>(List.of(outcome(needless)));
    List<Pending<String>> offers = new ArrayList<>();
    for (int id = 0; id < 4; id++) {
      offers.add(steps.withId(id).start("offer", CHILD.task("wait"), undo(steps, "offer")));
    }
    steps.signal(GO);
    offers.get(1).signal("go", "from the parent");
    seen.add(steps.first("best", offers).get());
    offers.get(0).cancel();
    seen.add(outcome(offers.get(0)));
    Pending<Void> soon = steps.timer("soon", BRIEF);
    seen.add(steps.first("best", List.of(steps.nextSignal(ADD), soon)).equals(soon));
    return end(steps, seen);
  }

  private String basket(String unused, Steps steps) throws Exception {
    List<Object> seen = new ArrayList<>();
    Listener.Handle adding = steps.listen(ADD, it -> seen.add(it + " " + steps.headersOf(ADD)));
    steps.listen(
        PUT,
        put -> {
          if (put.value() < 0) {
            put.reject("negative");
          } else {
            seen.add(steps.withId(put.value()).step(undoable(steps, "put")));
            steps.sleep(BRIEF);
            put.reply(new Address(put.headers().get("user"), put.value()));
          }
        });
    boolean isFull = steps.until(() -> !seen.isEmpty(), BRIEF);
    steps.signal(GO);
    steps.until(() -> seen.size() == 3);
    adding.close();
    return List.of(isFull, seen, steps.signal(ADD)).toString();
  }

  private String tally(String before, Steps steps) throws Exception {
    Request.Taken<Integer, Address> put = steps.request(PUT);
    put.reply(new Address(steps.step(undoable(steps, "count")), put.value()));
    String seen = before + steps.signal(ADD, LONG).orElseThrow();
    if (before.isEmpty()) {
      steps.continueAsNew(seen);
    }
    return seen;
  }

  private static String drain(String life, Steps steps) throws Exception {
    if (life.isEmpty()) {
      steps.continueAsNew(steps.signal(GO));
    }
    List<Integer> seen = new ArrayList<>();
    for (Optional<Integer> next = steps.signal(ADD, Duration.ZERO);
        next.isPresent();
        next = steps.signal(ADD, Duration.ZERO)) {
      seen.add(next.get());
    }
    steps.signal("end");
    return seen.toString();
  }

  private static String others(String other, Steps steps) throws Exception {
    steps.signalOrStart(
        "start", Kind.of("unhandled", String.class, String.class).task("").id(other), ADD, 1);
    List<Boolean> seen = new ArrayList<>();
    for (String id : List.of(other, "missing")) {
      seen.add(steps.withId(id).signalTask("tell", id, ADD, 2));
      seen.add(steps.withId(id).cancelTask("stop", id));
    }
    return end(steps, seen);
  }

  private static String outcome(Pending<String> call) throws Exception {
    try {
      return call.get();
    } catch (Declined e) {
      return e.details();
    } catch (StepStopped e) {
      return "stopped";
    } catch (TasksException e) {
      return "not completed";
    }
  }

  /** Returns a step whose first try fails. */
  private static Step<String> shaky(Steps steps, String name) {
    return Step.of(
        name,
        String.class,
        () -> {
          steps.heartbeat();
          if (steps.tryNumber() == 1) {
            throw new Declined(1);
          }
          return steps.idempotencyKey() + " " + steps.tryNumber();
        });
  }

  private Step<String> undoable(Steps steps, String name) {
    return step(steps, name).undo(undo(steps, name));
  }

  Undo<String> undo(Steps steps, String name) {
    Callable<String> work = work(steps, "undo-" + name);
    return was ->
        steps.step(
            "undo-" + name,
            () -> steps.emit(List.of(work.call(), was.key(), was.result()).toString()));
  }

  private Step<String> step(Steps steps, String name) {
    return Step.of(name, String.class, work(steps, name));
  }

  private Callable<String> work(Steps steps, String name) {
    return () -> {
      witness.work(name);
      return name + " " + steps.idempotencyKey();
    };
  }
}
