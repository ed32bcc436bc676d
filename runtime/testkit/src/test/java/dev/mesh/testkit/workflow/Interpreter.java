package dev.mesh.testkit.workflow;

import dev.mesh.task.PermanentFailure;
import dev.mesh.task.TasksException;
import dev.mesh.task.steps.Cancelled;
import dev.mesh.task.steps.Checkpoint;
import dev.mesh.task.steps.OutcomeUnknown;
import dev.mesh.task.steps.Pending;
import dev.mesh.task.steps.RetryAfter;
import dev.mesh.task.steps.Step;
import dev.mesh.task.steps.StepStopped;
import dev.mesh.task.steps.Undo;
import dev.mesh.task.steps.Vote;
import dev.mesh.testkit.workflow.Op.Flag;
import dev.mesh.testkit.workflow.Op.Verb;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Request;
import dev.mesh.workflow.Steps;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * One run of a handler that carries out a list of {@link Op}s. Its result is all that it has seen.
 */
final class Interpreter {
  /**
   * The kind of the first task and of named children. The payload names the part of the program.
   */
  static final String KIND = "program";

  static final Kind<String, String> TYPED = Kind.of(KIND, String.class, String.class);
  static final String ROOT = "root";
  static final String CANCELLED = "cancelled";
  static final String NOT_COMPLETED = "not completed";
  static final String GIVES_UP = "gives up";
  static final String TIMED_OUT = "timed out";
  static final String UNKNOWN = "declined or done ";
  static final String OVER = "over";
  static final String REPLIED = "replied";
  static final List<String> VOTERS = List.of("ada", "bob", "eve");

  /** Makes a text a large value. */
  static final String PADDING = " ".repeat(256 * 1024);

  /** What happens around the handler. */
  interface World {
    /** Does the work of a step, and returns 0 or the code with which it fails. */
    int work(Op step, Consumer<String> stream);

    /** Does the work of a step that has a checkpoint. */
    default int resume(Op step, Consumer<String> stream, Checkpoint checkpoint)
        throws InterruptedException {
      return work(step, stream);
    }

    /** Gets the answers for a step that has asked for them. */
    default void asked(String idempotencyKey, int tryNumber) {}

    /** Gets the call that an undo takes back. */
    default void undoes(String key, String result) {}

    /** Returns the order in which this run starts the elements of a wait. */
    default List<Op> orderOf(List<Op> elements) {
      return elements;
    }

    /** Gets each statement before the handler's first call for it. */
    default void enters(Op op, boolean isShielded) {}

    /** Gets a step, a child or a timer that the handler has started. */
    default void started(Op op) {}

    /** Gets the outcome of a call, and what it was for. */
    default void saw(String call, Op op, List<Op> awaited, String outcome) {}
  }

  /** The failure of a step. Its field shows whether later runs get the same. */
  static final class Declined extends Exception {
    private static final long serialVersionUID = 1L;

    final int code;

    Declined(int code) {
      this.code = code;
    }
  }

  private record Value(String text, int size) {}

  private record Renamed(String label, int size) {}

  /** Something that the handler has started, with the way to read its result as a text. */
  private record Item(Op op, Pending<?> pending) {}

  private final Api api;
  private final Steps steps;
  private final World world;
  private final MailStatements mail;
  private final List<String> seen = new ArrayList<>();
  private final Map<String, Item> started = new HashMap<>();

  /** The outcome that the handler has got from each call, by the call's id. */
  private final Map<String, Object> results = new HashMap<>();

  private List<Op> program = List.of();
  private boolean hasGivenUp;
  private int shields;

  /** The latest outcome that is not the answer of a version. */
  private String latest = "";

  /** The task that has superseded a child, from the last caught failure. */
  private String supersededBy = "";

  /** The call of the latest undo. */
  private Undo.Was<?> was;

  Interpreter(Api api, World world) {
    this.api = api;
    this.steps = (Steps) api.steps();
    this.world = world;
    this.mail = new MailStatements(steps, seen, results);
  }

  static String valueOf(Op op) {
    return op.large() ? op.id() + PADDING : op.id();
  }

  /** Carries out the part of a program that a payload names. */
  String run(List<Op> whole, String part) throws Exception {
    program = whole;
    block(
        part.equals(ROOT)
            ? program
            : Op.all(program).filter(it -> it.id().equals(part)).findFirst().orElseThrow().body());
    return String.join(",", seen);
  }

  private void block(List<Op> ops) throws Exception {
    for (Op op : ops) {
      world.enters(op, shields > 0);
      statement(op);
    }
  }

  private void statement(Op op) throws Exception {
    Duration time = Duration.ofMinutes(op.minutes());
    switch (op.op()) {
      case STEP, CHILD, SIGNAL, TIMER, VOTE, GET -> get(op.id(), item(op));
      case START -> item(op.body().get(0));
      case SLEEP ->
          call(
              op.id(),
              op,
              List.of(op),
              () -> {
                steps.sleep(time);
                return OVER;
              });
      case SIGNAL_WITHIN -> signalWithin(op.id(), op);
      case DRAIN -> drain(op);
      case RUN -> call(op.id(), op, List.of(op), () -> api.runChild(op));
      case ALL -> all(op);
      case FIRST -> first(op);
      case TRY -> attempt(op);
      case UNCANCELLABLE -> shielded(op.body());
      case VERSION ->
          block(
              call(op.id(), op, List.of(), () -> "" + steps.version(op.name())).equals("true")
                  ? op.body()
                  : op.other());
      case IF -> block(latest.length() % 2 == 0 ? op.body() : op.other());
      case EMIT -> steps.emit(op.id());
      case TAG -> steps.tag(op.name(), op.id());
      case REPLY -> call(op.id(), op, List.of(), () -> reply(op));
      case DRAW -> call(op.id(), op, List.of(), () -> draw(op.name()));
      case KEY_STATE ->
          call(op.id(), op, List.of(), () -> steps.keyState(String.class).orElse("none"));
      case SET_KEY_STATE -> steps.setKeyState(op.name());
      case GIVE_UP -> steps.giveUp(started.get(op.name()).pending());
      case CANCEL -> started.get(op.name()).pending().cancel();
      case SEND -> started.get(op.name()).pending().signal("go", op.id());
      case UNWIND -> steps.unwind();
      case DROP_UNDOS -> steps.dropUndos();
      case DROP_UNDO -> steps.dropUndos(started.get(op.name()).pending());
      case WAS -> world.undoes(was.key(), was.result().map(Interpreter::textOf).orElse("none"));
      case CHILD_ID -> call(op.id(), op, List.of(), () -> api.childId(started.get(op.name()).op()));
      case RESULT_OF -> get(op.id(), new Item(op, steps.resultOf(op.name()).as(String.class)));
      case WINNER -> call(op.id(), op, List.of(), () -> steps.winner(TYPED, supersededBy));
      case ATTEMPT -> steps.attempt();
      case UNTAG -> steps.untag(op.name());
      case RETIRE -> steps.retireVersion(op.name());
      case REPLAYING -> see(op.id(), op, List.of(), "" + steps.isReplaying());
      case LISTEN -> mail.listen(op, it -> hear(op, it));
      case CLOSE -> mail.close(op);
      case UNTIL, REJECT, SENDER, LAST_SENDER, SIGNAL_TASK, CANCEL_TASK, SIGNAL_OR_START ->
          call(op.id(), op, List.of(), () -> mail.call(op));
      case BRANCHES -> throw new AssertionError("a Java handler has no branches");
      case PUBLISH -> steps.publish(seen.size());
      case CONTINUE -> call(op.id(), op, List.of(), () -> steps.continueAsNew(valueOf(op)));
      case FAIL -> {
        hasGivenUp = true;
        throw new PermanentFailure(GIVES_UP);
      }
    }
  }

  /** Returns a text of a fixed length, so that the value decides no branch. */
  private String draw(String call) {
    return switch (call) {
      case "now" -> String.format(Locale.ROOT, "%019d", steps.now().toEpochMilli());
      case "uuid" -> steps.uuid().toString();
      default -> String.format(Locale.ROOT, "%.17f", steps.random());
    };
  }

  private void hear(Op listener, Request.Taken<String, String> request) throws Exception {
    results.put(listener.id(), request);
    see(listener.id(), listener, List.of(), textOf(request));
    block(listener.body());
  }

  private String reply(Op op) {
    Item wait = started.get(op.name()); // none for a listener
    api.reply(wait == null ? null : wait.pending(), results.get(op.name()), op.id());
    return REPLIED;
  }

  private Item item(Op op) throws Exception {
    if (op.op() == Verb.GET) {
      return started.get(op.name());
    }
    try {
      started.put(op.id(), new Item(op, start(op)));
    } catch (Cancelled e) {
      see(op.id() + "/start", op, List.of(), CANCELLED);
      throw e;
    }
    world.started(op);
    return started.get(op.id());
  }

  private Pending<?> start(Op op) {
    Duration time = Duration.ofMinutes(op.minutes());
    return switch (op.op()) {
      case STEP ->
          op.retries() == Op.OF_KIND
              ? api.startStep(op, step(op))
              : api.startStep(op, step(op).retries(op.retries()).backoff(time, time));
      case VOTE -> api.startVote(op, Vote.of(op.id(), 2, VOTERS, time));
      case TIMER -> api.timer(op, time);
      case SIGNAL -> api.nextSignal(op.name(), isRequest(op));
      case CHILD ->
          op.other().isEmpty() ? api.startChild(op) : ((Api.Typed) api).startChild(op, undoOf(op));
      default -> throw new IllegalArgumentException("cannot start " + op);
    };
  }

  private <T> Undo<T> undoOf(Op op) {
    return it -> {
      was = it;
      block(op.other());
    };
  }

  private boolean isRequest(Op signal) {
    return Op.all(program).anyMatch(it -> MailStatements.usesRequest(it, signal));
  }

  private Step<?> step(Op op) {
    String name = op.callName();
    switch (op.flag()) {
      case Flag.RENAMED -> {
        return Step.of(name, Renamed.class, () -> new Renamed(work(op), 1));
      }
      case Flag.BYTES -> {
        return Step.of(name, byte[].class, () -> KitFixture.bytes(work(op)));
      }
      case Flag.RESUMABLE -> {
        return Step.resumable(
            name, String.class, it -> outcomeOf(op, world.resume(op, steps::emit, it)));
      }
      case null, default -> {}
    }
    Step<Value> step = Step.of(name, Value.class, () -> new Value(work(op), 1));
    if (!op.other().isEmpty()) {
      step = step.undo(undoOf(op));
    }
    if (op.flag() == Flag.NOT_RETRIED) {
      return step.doNotRetry(Declined.class);
    } else if (op.flag() == Flag.BEATS) {
      return step.heartbeatTimeout(Duration.ofHours(1));
    }
    return op.flag() == Flag.FINAL
        ? step.finalFailure()
        : op.flag() == Flag.ONCE ? step.atMostOnce() : step;
  }

  private String work(Op op) throws Declined {
    int code = world.work(op, steps::emit);
    if (op.flag() == Flag.ASKS) {
      world.asked(steps.idempotencyKey(), steps.tryNumber());
    } else if (op.flag() == Flag.BEATS) {
      steps.heartbeat();
    }
    return outcomeOf(op, code);
  }

  private static String outcomeOf(Op op, int code) throws Declined {
    if (code > 0 && op.flag() == Flag.PERMANENT) {
      throw new PermanentFailure("declined " + code);
    } else if (code > 0 && op.flag() == Flag.RETRY_AFTER) {
      throw new RetryAfter("busy", Duration.ofMinutes(code));
    } else if (code > 0) {
      throw new Declined(code);
    }
    return valueOf(op);
  }

  private static String textOf(Object result) {
    return paddedTextOf(result).stripTrailing();
  }

  private static String paddedTextOf(Object result) {
    return switch (result) {
      case Vote.Result it -> it.status().name().toLowerCase(Locale.ROOT);
      case Request.Taken<?, ?> it -> (String) it.value();
      case byte[] it -> KitFixture.text(it);
      case Value it -> "" + it.text();
      case Renamed it -> "" + it.label();
      case null -> OVER;
      default -> (String) result;
    };
  }

  /** Returns the text of a failure that a program may catch; empty for any other exception. */
  static Optional<String> textOfFailure(Throwable failure) {
    return switch (failure) {
      case Declined it -> Optional.of("declined " + it.code);
      case PermanentFailure _ when failure.getMessage().matches("declined .*|" + GIVES_UP) ->
          Optional.of(failure.getMessage());
      case OutcomeUnknown _ ->
          Optional.of(UNKNOWN + Op.drawnIdOf(failure.getMessage().split("'", 3)[1]));
      case TasksException.Superseded it -> Optional.of("superseded " + it.supersededBy());
      case StepStopped _ -> Optional.of("stopped");
      case Cancelled _ -> Optional.of(CANCELLED);
      default -> Optional.of(NOT_COMPLETED).filter(any -> failure instanceof TasksException);
    };
  }

  private String call(String id, Op op, List<Op> awaited, Callable<String> call) throws Exception {
    String outcome;
    try {
      outcome = call.call();
    } catch (Exception e) {
      textOfFailure(e).ifPresent(it -> see(id, op, awaited, it));
      throw e;
    }
    see(id, op, awaited, outcome);
    return outcome;
  }

  private void see(String id, Op op, List<Op> awaited, String outcome) {
    seen.add(outcome);
    latest = op.op() == Verb.VERSION ? latest : outcome;
    world.saw(id, op, awaited, outcome);
  }

  private void get(String id, Item item) throws Exception {
    call(
        id,
        item.op(),
        List.of(item.op()),
        () -> {
          Object result = item.pending().get();
          results.put(id, result);
          return textOf(result);
        });
  }

  private String signalWithin(String id, Op op) throws Exception {
    return call(
        id,
        op,
        List.of(op),
        () ->
            api.signal(op.name(), Duration.ofMinutes(op.minutes()))
                .map(String::stripTrailing)
                .orElse(TIMED_OUT));
  }

  private void drain(Op op) throws Exception {
    int round = 0;
    while (!signalWithin(op.id() + "/" + round, op).equals(TIMED_OUT)) {
      round++;
    }
  }

  private List<Item> items(Op op) throws Exception {
    Map<Op, Item> items = new HashMap<>();
    for (Op it : world.orderOf(op.body())) {
      items.put(it, item(it));
    }
    return op.body().stream().map(items::get).toList();
  }

  private void all(Op op) throws Exception {
    List<Item> items = items(op);
    List<Pending<?>> pending = items.stream().<Pending<?>>map(Item::pending).toList();
    call(
        op.id(),
        op,
        items.stream().map(Item::op).toList(),
        () ->
            steps.<Object>all(pending).stream()
                .map(Interpreter::textOf)
                .collect(Collectors.joining("+")));
  }

  private void first(Op op) throws Exception {
    List<Item> items = items(op);
    List<Pending<?>> pending = items.stream().<Pending<?>>map(Item::pending).toList();
    String winner =
        call(
            op.id(),
            op,
            items.stream().map(Item::op).toList(),
            () -> "" + pending.indexOf(steps.first(op.callName(), pending)));
    get(op.id() + "/winner", items.get(Integer.parseInt(winner)));
  }

  private void attempt(Op op) throws Exception {
    try {
      block(op.body());
    } catch (Exception e) {
      if (hasGivenUp || textOfFailure(e).isEmpty()) {
        throw e;
      }
      supersededBy = e instanceof TasksException.Superseded it ? it.supersededBy() : "";
      block(op.other());
      if (op.flag() == Flag.RETHROWS) {
        throw e;
      }
    }
  }

  private void shielded(List<Op> ops) throws Exception {
    shields++;
    try {
      steps.uncancellable(() -> block(ops));
    } finally {
      shields--;
    }
  }
}
