package dev.mesh.multijvm.judge.interpreter;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.multijvm.judge.programs.Block;
import dev.mesh.multijvm.judge.programs.Bug;
import dev.mesh.multijvm.judge.programs.Call;
import dev.mesh.multijvm.judge.programs.Node;
import dev.mesh.multijvm.judge.programs.Option;
import dev.mesh.task.PermanentFailure;
import dev.mesh.workflow.Listener;
import dev.mesh.workflow.Request;
import dev.mesh.workflow.Steps;
import dev.mesh.workflow.TypedTask;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/** Runs the nodes of a frame with the public API. {@link Starts} has the calls that can race. */
final class Interpreter {
  private final Frame frame;
  private final Steps steps;
  private final Starts starts;
  private boolean hasUnfitResult;

  Interpreter(Frame frame, Steps steps) {
    this.frame = frame;
    this.steps = steps;
    starts = new Starts(frame, steps, this);
  }

  Object handle() throws Exception {
    JsonNode json = frame.json;
    steps.carry(Kinds.TENANT);
    Optional.ofNullable(steps.headers().get("customer")).ifPresent(Kinds.TENANT::set);
    frame.begin(steps.id(), steps.kind());
    frame.tell(
        frame.at,
        () -> {
          if (json.path("bare").asBoolean()) {
            frame.order(frame.at, steps.id(), null, true);
          }
          if (json.has("takes")) {
            String name = json.get("takes").asText();
            hear(name, steps.signal(Kinds.signal(name)));
          }
          run(Node.root(json), Block.BODY, Scope.of("", json.get("undone")));
          return null;
        });
    return hasUnfitResult ? new Frame.Unfit(frame.at) : frame.at;
  }

  void run(Node parent, Block block, Scope scope) throws Exception {
    for (Node node : parent.nodes(block)) {
      meetBug(node, frame.address(node, scope));
      frame.tell(frame.enter(node, scope), () -> call(node, scope));
    }
  }

  private void meetBug(Node node, String at) throws Exception {
    frame.throwIf(node, Bug.TYPO, at);
    hasUnfitResult |= frame.hasBug(node, Bug.UNFIT_RESULT) && !node.is(Call.STEP) && !node.isJob();
    Bug bug = node.hasBug(Bug.STRAY_STEP) ? Bug.STRAY_STEP : Bug.STRAY_VERSION;
    if (frame.hasBug(node, bug)
        && (bug == Bug.STRAY_STEP || steps.version("stray" + node.name()))) {
      steps.step("stray" + at.replace("/", ""), () -> frame.throwIf(node, bug, at));
    }
  }

  /** Makes a call, and returns its outcome, or null. */
  private Object call(Node node, Scope scope) throws Exception {
    String name = scope.label(node);
    String at = frame.address(node, scope);
    String other = node.has(Option.AT_ROOT) ? frame.setup("root").asText() : frame.idOf(at);
    return switch (node.call()) {
      case STEP, CHILD, TIMER, SIGNAL, REQUEST, VOTE -> starts.call(node, scope);
      case FIRST -> starts.first(node, scope);
      case ALL -> starts.all(node, scope);
      case WINNER -> starts.winner(node, scope);
      case DROP_UNDOS -> starts.dropUndos(node);
      case UNTIL -> until(node, scope);
      case CONTINUE_AS_NEW -> steps.continueAsNew(frame.payload(at, node));
      case RESULT_OF -> steps.resultOf(frame.idOf("p")).as(String.class).getOrSkip().orElseThrow();
      case SIGNAL_TASK -> steps.signalTask(name, other, Kinds.signal("a"), at);
      case CANCEL_TASK -> steps.cancelTask(name, other);
      case CHANCE -> List.of(now(node, name), steps.uuid(), steps.random());
      default -> {
        perform(node, scope, at);
        yield null;
      }
    };
  }

  private void perform(Node node, Scope scope, String at) throws Exception {
    switch (node.call()) {
      case SLEEP ->
          steps.sleep(frame.ticks(node.number(Option.TICKS, 1) + (frame.lacks(node) ? 1 : 0)));
      case LISTEN -> listen(node, scope);
      case UNCANCELLABLE -> steps.uncancellable(() -> run(node, Block.BODY, scope));
      case UNWIND -> steps.unwind();
      case SIGNAL_OR_START -> {
        TypedTask<String> task =
            Kinds.named(steps.kind()).task(frame.payload(at, node).put("takes", "a"));
        steps.signalOrStart(scope.label(node), task.id(frame.idOf(at)), Kinds.signal("a"), at);
      }
      case KEY_STATE -> steps.setKeyState(steps.keyState(String.class).orElse("") + " " + at);
      case VERSION, RETIRE_VERSION -> version(node, scope);
      case SHOW -> show(at);
      case LOOP, BRANCHES -> loop(node, scope);
      case TRY -> attempt(node, scope);
      case THROW ->
          throw node.has(Option.TEMPORARY)
              ? new IOException("drawn slip at " + at)
              : new PermanentFailure("drawn throw");
      case TENANT -> asTenant(node, scope);
      default -> throw new AssertionError(node.call());
    }
  }

  private Instant now(Node node, String name) throws Exception {
    Instant now = Instant.ofEpochMilli(steps.now().toEpochMilli()); // TypeScript holds no more
    if (node.has(Option.DIALECT)) {
      Instant later = steps.start(name, Kinds.clock(frame.dialectOf(node)).task(now)).get();
      if (!later.equals(now.plusSeconds(1))) {
        throw new PermanentFailure(now + " has become " + later);
      }
    }
    return now;
  }

  private void version(Node node, Scope scope) throws Exception {
    if (node.is(Call.VERSION)) {
      if (!frame.lacks(node) && steps.version(node.name())) {
        run(node, Block.BODY, scope);
      }
    } else if (frame.lacks(node)) {
      steps.version(node.name());
    } else {
      steps.retireVersion(node.name());
    }
  }

  private void show(String at) {
    steps.publish(at);
    steps.tag("shown", "yes");
    steps.untag("shown");
    steps.emit(at);
    steps.warn("drawn warning");
    steps.progress(at);
    steps.print("");
    System.Logger logger = steps.logger(System.getLogger("judge"));
    logger.log(System.Logger.Level.TRACE, "replaying: " + steps.isReplaying());
  }

  /** Java has no branches, so they run one after the other. */
  private void loop(Node node, Scope scope) throws Exception {
    if (node.is(Call.BRANCHES)) {
      run(node, Block.BODY, scope);
      run(node, Block.BESIDE, scope);
    } else {
      for (int turn = 0; turn < node.number(Option.TIMES, 1); turn++) {
        run(node, Block.BODY, scope.turn(turn));
      }
    }
  }

  private void attempt(Node node, Scope scope) throws Exception {
    try {
      run(node, Block.BODY, scope);
    } catch (Exception e) {
      run(node, Block.CATCH, scope);
      if (!node.has(Block.CATCH) || node.has(Option.RETHROWS)) {
        throw e;
      }
    } finally {
      run(node, Block.FINALLY, scope);
    }
  }

  private void asTenant(Node node, Scope scope) throws Exception {
    String outer = Kinds.TENANT.get();
    Kinds.TENANT.set(node.name());
    try {
      run(node, Block.BODY, scope);
    } finally {
      Kinds.TENANT.set(outer);
    }
  }

  private void listen(Node node, Scope outer) throws Exception {
    Scope scope = outer.listening(outer.signalOf(node));
    Listener<String> listener =
        value -> {
          hear(scope.signal(), value);
          run(
              node,
              Block.WITH,
              scope.turn(scope.heard().getAndIncrement()).inLane(outer.label(node)));
        };
    Listener.Handle handle;
    if (frame.lacks(node)) {
      handle = () -> {};
    } else if (node.has(Option.ANSWER)) {
      handle =
          steps.listen(
              Kinds.request(scope.signal()),
              asked -> {
                listener.hear(asked.value());
                answer(node, asked);
              });
    } else {
      handle = steps.listen(Kinds.signal(scope.signal()), listener);
    }
    try {
      run(node, Block.BODY, scope);
    } finally {
      if (!node.has(Option.STAYS_OPEN)) {
        handle.close();
      }
    }
  }

  private boolean until(Node node, Scope scope) {
    BooleanSupplier condition = () -> scope.heard().get() >= node.number(Option.TIMES, 1);
    if (node.has(Option.TICKS)) {
      return steps.until(condition, frame.ticks(node.number(Option.TICKS, 0)));
    }
    steps.until(condition);
    return true;
  }

  String hear(String signal, String value) {
    String sender = steps.headersOf(Kinds.signal(signal)).getOrDefault("by", "");
    frame.note("heard", frame.at, value, "signal", signal, "by", sender);
    return value;
  }

  void answer(Node node, Request.Taken<String, String> asked) {
    if (node.text(Option.ANSWER).equals("reply")) {
      asked.reply("re " + asked.value());
      frame.note("answered", frame.at, "re " + asked.value(), "to", asked.value());
    } else if (node.has(Option.ANSWER)) {
      asked.reject("drawn");
      frame.note("answered", frame.at, "rejected", "to", asked.value());
    }
  }
}
