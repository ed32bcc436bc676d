package dev.mesh.multijvm.judge.interpreter;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.multijvm.judge.programs.Block;
import dev.mesh.multijvm.judge.programs.Bug;
import dev.mesh.multijvm.judge.programs.Call;
import dev.mesh.multijvm.judge.programs.Json;
import dev.mesh.multijvm.judge.programs.Node;
import dev.mesh.multijvm.judge.programs.Option;
import dev.mesh.task.Task;
import dev.mesh.task.TasksException;
import dev.mesh.task.steps.Checkpoint;
import dev.mesh.task.steps.Pending;
import dev.mesh.task.steps.Step;
import dev.mesh.task.steps.Undo;
import dev.mesh.task.steps.Vote;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Request;
import dev.mesh.workflow.Steps;
import dev.mesh.workflow.StepsWithId;
import dev.mesh.workflow.TypedTask;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;

/** Starts steps, children, timers and waits, and gets their outcomes: alone, in a race, or all. */
final class Starts {
  private static final int LARGE_BYTES = 300_000;

  /** {@code get} waits for the outcome, and does what the node does with it. */
  private record Started(Node node, String at, Pending<?> pending, Callable<?> get) {}

  private final Frame frame;
  private final Steps steps;
  private final Interpreter interpreter;
  private final List<Started> withUndo = new ArrayList<>();

  Starts(Frame frame, Steps steps, Interpreter interpreter) {
    this.frame = frame;
    this.interpreter = interpreter;
    this.steps = steps;
  }

  Object call(Node node, Scope scope) throws Exception {
    String signal = scope.signalOf(node);
    boolean isPlain = scope.inheritsId() && !node.has(Block.MEANWHILE) && !node.has(Option.THEN);
    if (node.is(Call.SIGNAL) && node.has(Option.TICKS)) {
      return steps
          .signal(Kinds.signal(signal), frame.ticks(node.number(Option.TICKS, 0)))
          .map(it -> interpreter.hear(signal, it))
          .orElse("timeout");
    } else if (node.is(Call.REQUEST)) {
      return serve(node, scope, steps.request(Kinds.request(signal)));
    } else if (isPlain && node.is(Call.STEP) && !frame.setup("handles").asBoolean()) {
      return steps.step(step(node, scope));
    } else if (isPlain && node.is(Call.VOTE)) {
      return steps.vote(node.name(), vote()).isApproved();
    }
    Started call = start(node, scope);
    interpreter.run(node, Block.MEANWHILE, scope);
    return finish(told(call));
  }

  private Started told(Started call) {
    if (call.node().has(Option.TELLS)) {
      call.pending().signal("a", call.at());
      frame.note("told", call.at() + "itell", "ok");
    }
    return call;
  }

  private Object finish(Started call) throws Exception {
    String then = call.node().text(Option.THEN);
    if (then.startsWith("cancel")) {
      call.pending().cancel();
    } else if (then.equals("give_up")) {
      steps.giveUp(call.pending());
    }
    return switch (then) {
      case "leave" -> "left";
      case "cancel", "give_up" -> "lost";
      default -> call.get().call();
    };
  }

  String first(Node node, Scope scope) throws Exception {
    List<Started> calls = startAll(node, scope);
    Started winner = race(node, calls);
    if (node.has(Option.AGAIN) && winner.node().is(Call.TIMER) && calls.size() > 1) {
      calls.remove(winner);
      winner = race(node, calls);
    }
    for (Started loser : calls) {
      if (!loser.equals(winner)) {
        frame.note("told", loser.at() + "irace", "lost");
      }
    }
    boolean isBlind = node.has(Option.BLIND) && winner.node().is(Call.STEP, Call.CHILD);
    frame.tell(winner.at(), isBlind ? () -> "won" : winner.get());
    calls.remove(winner);
    for (Started loser : calls) {
      if (loser.node().has(Option.THEN)) {
        frame.tell(loser.at(), () -> finish(loser));
      }
    }
    return winner.at();
  }

  private Started race(Node node, List<Started> calls) {
    List<Pending<?>> pending = calls.stream().<Pending<?>>map(Started::pending).toList();
    return calls.get(pending.indexOf(steps.first(node.name(), pending)));
  }

  int all(Node node, Scope scope) throws Exception {
    List<Started> calls = new ArrayList<>();
    for (int turn = 0; turn < node.number(Option.TIMES, 1); turn++) {
      calls.addAll(startAll(node, scope.turn(turn)));
    }
    int results = steps.all(calls.stream().<Pending<?>>map(Started::pending).toList()).size();
    for (Started call : calls) {
      frame.tell(call.at(), call.get());
    }
    return results;
  }

  private List<Started> startAll(Node parent, Scope scope) {
    List<Started> calls = new ArrayList<>();
    for (Node node : parent.nodes(Block.OF)) {
      frame.enter(node, scope);
      calls.add(told(start(node, scope)));
    }
    return calls;
  }

  private Started start(Node node, Scope scope) {
    String at = frame.address(node, scope);
    String signal = scope.signalOf(node);
    if (node.is(Call.SIGNAL)) {
      Pending<String> next = steps.nextSignal(Kinds.signal(signal));
      return new Started(node, at, next, () -> interpreter.hear(signal, next.get()));
    } else if (node.is(Call.REQUEST)) {
      var next = steps.nextRequest(Kinds.request(signal));
      return new Started(node, at, next, () -> serve(node, scope, next.get()));
    }
    String name = node.name();
    Duration time = frame.ticks(node.number(Option.TICKS, 1));
    StepsWithId calls = scope.inheritsId() ? null : steps.withId(scope.id());
    Pending<?> pending =
        switch (node.call()) {
          case STEP ->
              calls == null ? steps.start(step(node, scope)) : calls.start(step(node, scope));
          case CHILD -> child(calls, node, scope);
          case TIMER -> calls == null ? steps.timer(name, time) : calls.timer(name, time);
          case VOTE ->
              calls == null ? steps.startVote(name, vote()) : calls.startVote(name, vote());
          default -> throw new AssertionError(node.call());
        };
    Started call = new Started(node, at, pending, pending::get);
    if (node.has(Block.UNDO)) {
      withUndo.add(call);
    }
    return call;
  }

  String dropUndos(Node node) {
    int index = withUndo.size() - node.number(Option.HANDLE, 0);
    if (frame.lacks(node) || index < 0) {
      return "none";
    } else if (!node.has(Option.HANDLE)) {
      steps.dropUndos();
      return "all";
    }
    steps.dropUndos(withUndo.get(index).pending());
    return withUndo.get(index).at();
  }

  private String serve(Node node, Scope scope, Request.Taken<String, String> asked)
      throws Exception {
    interpreter.hear(scope.signalOf(node), asked.value());
    interpreter.run(node, Block.MEANWHILE, scope);
    interpreter.answer(node, asked);
    return asked.value();
  }

  private static Vote vote() {
    return Vote.of("Go on?", 1, List.of("nobody"), Duration.ofSeconds(1));
  }

  private Step<?> step(Node node, Scope scope) {
    String at = frame.address(node, scope);
    JsonNode undone = node.has(Option.RELEASES) ? scope.undone() : null;
    Step<?> step =
        frame.hasBug(node, Bug.UNFIT_RESULT)
            ? Step.resumable(
                node.name(), Object.class, it -> new Frame.Unfit(work(node, at, undone, it)))
            : Step.resumable(node.name(), String.class, it -> work(node, at, undone, it));
    return withOptions(step, node, scope);
  }

  private <T> Step<T> withOptions(Step<T> plain, Node node, Scope scope) {
    Step<T> step = plain.doNotRetry(Frame.Declined.class);
    Duration timeout = Duration.ofMillis(frame.setup("timeout").asLong());
    for (Option option : List.of(Option.GUARD, Option.TIMEOUT)) {
      step =
          switch (node.text(option)) {
            case "at_most_once" -> step.atMostOnce();
            case "final_failure" -> step.finalFailure();
            case "repeatable" -> step.repeatable();
            case "try" -> step.timeout(timeout);
            case "heartbeat" -> step.heartbeatTimeout(timeout);
            default -> step;
          };
    }
    if (node.has(Option.RETRIES)) {
      step = step.retries(node.number(Option.RETRIES, 0)).backoff(Kinds.BACKOFF, Kinds.BACKOFF);
    }
    return this.<T>undo(node, scope).map(step::undo).orElse(step);
  }

  private String work(Node node, String at, JsonNode undone, Checkpoint checkpoint)
      throws Exception {
    if (node.has(Option.RESUMES)) {
      steps.emitter().accept(at);
      checkpoint.save(checkpoint.load(Integer.class).orElse(0) + steps.tryNumber());
      steps.heartbeat();
    }
    frame.throwIf(node, Bug.TYPO_IN_WORK, at);
    frame.order(at, steps.idempotencyKey(), undone, node.has(Option.DEAF));
    return at + " ".repeat(node.has(Option.LARGE) ? LARGE_BYTES : 0);
  }

  private <T> Optional<Undo<T>> undo(Node node, Scope scope) {
    String tenant = Kinds.TENANT.get();
    Undo<T> undo =
        was -> {
          if (!steps.id().equals(Kinds.INTERCEPTED.get())) {
            throw new IllegalStateException("an undo runs outside its interceptor");
          }
          ObjectNode undone = Json.of("at", frame.address(node, scope), "tenant", tenant);
          undone
              .put("key", was.key())
              .put("result", was.result().map(Object::toString).orElse("").strip());
          interpreter.run(node, Block.UNDO, Scope.of(scope.id(), undone));
        };
    return Optional.of(undo).filter(any -> node.has(Block.UNDO) && !frame.lacks(node));
  }

  private Pending<String> child(StepsWithId calls, Node node, Scope scope) {
    TypedTask<String> task = Kinds.task(fieldsOf(node, scope), steps::now);
    String name = node.name();
    Optional<Undo<String>> undo = undo(node, scope);
    if (node.has(Option.DETACHED)) {
      return calls == null ? steps.startDetached(name, task) : calls.startDetached(name, task);
    } else if (undo.isPresent()) {
      return calls == null
          ? steps.start(name, task, undo.get())
          : calls.start(name, task, undo.get());
    }
    return calls == null ? steps.start(name, task) : calls.start(name, task);
  }

  private JsonNode fieldsOf(Node node, Scope scope) {
    String at = frame.address(node, scope);
    String key = frame.json.get("key").asText() + "k";
    ObjectNode payload = frame.payload(at, node).put("key", key).set("undone", scope.undone());
    payload
        .put("bare", node.has(Option.BARE))
        .put("deaf", node.has(Option.DEAF))
        .put("bug", node.text(Option.BUG));
    String header = steps.headers().containsKey("tenant") ? "tenant" : "customer";
    ObjectNode fields =
        Json.of(
            "kind", kindOf(node), "frame", payload, "headers", Json.of(header, Kinds.TENANT.get()));
    Map.of(
            Option.KEYED, Json.of("key", key),
            Option.OWN_ID, Json.of("id", frame.idOf(at)),
            Option.FOLLOWS, Json.of("after", frame.idOf("p")),
            Option.EXPIRES, Json.of("deadline", frame.setup("deadline")),
            Option.RETRIES, Json.of("retries", node.number(Option.RETRIES, 0)))
        .forEach((option, field) -> fields.setAll(node.has(option) ? field : Json.of()));
    return frame.hasBug(node, Bug.TAKEN_ID) ? fields.set("id", frame.setup("root")) : fields;
  }

  private String kindOf(Node child) {
    String[] parts = steps.kind().split("-", -1);
    parts[1] = frame.dialectOf(child);
    parts[2] = child.has(Option.POLICY) ? child.text(Option.POLICY) : parts[2];
    return String.join("-", child.isJob() ? Arrays.copyOf(parts, 3) : parts);
  }

  String winner(Node node, Scope scope) throws Exception {
    String at = frame.address(node, scope);
    Kind<JsonNode, String> kind = Kinds.named(steps.kind());
    TypedTask<String> task =
        kind.task(frame.payload(at, node)).key(frame.idOf(at)).with(Task::singleton);
    StepsWithId calls = steps.withId(scope.label(node));
    calls.startDetached("rival", task);
    calls.childId("rival");
    try {
      return calls.run(task);
    } catch (TasksException.Superseded lost) {
      return calls.winner(kind, lost.supersededBy());
    }
  }
}
