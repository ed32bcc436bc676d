package dev.mesh.recorded;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.type.TypeReference;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.Task;
import dev.mesh.task.TaskContext;
import dev.mesh.task.TaskHandler;
import dev.mesh.task.TasksException;
import dev.mesh.task.steps.Cancelled;
import dev.mesh.task.steps.Pending;
import dev.mesh.task.steps.Step;
import dev.mesh.task.steps.Vote;
import dev.mesh.workflow.Handler;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Request;
import dev.mesh.workflow.Signal;
import dev.mesh.workflow.Steps;
import java.io.IOException;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The workflows whose histories are recorded. Each result shows all that its handler has seen.
 *
 * <p>The recordings need these handlers and class names as they are, so only add new ones. {@code
 * record.py} compiles this file against a release, so it uses only the public API.
 */
final class RecordedWorkflows {
  /** Is told when a step begins to work. */
  interface Witness {
    void work(String step) throws IOException;
  }

  interface Registry {
    <P, R> void handle(Kind<P, R> kind, Handler<P, R> handler);
  }

  enum Card {
    DEBIT,
    CREDIT
  }

  record Order(String customer, int cents) {}

  record Address(String town, int floor) {}

  record Receipt(long number, BigDecimal sum, Instant time, Card card, Optional<String> note) {}

  record Account(List<Integer> deposits) {}

  static final class Declined extends Exception {
    private static final long serialVersionUID = 1;

    private final int code;
    private final Card card;
    private final Instant time;

    Declined(int code) {
      super("declined", new IOException("the bank is closed"));
      this.code = code;
      this.card = Card.CREDIT;
      this.time = TIME;
    }

    String details() {
      return List.of(getMessage(), code, card, time, getCause()).toString();
    }
  }

  private static final Instant TIME = Instant.parse("2030-01-02T03:04:05.678Z");
  private static final Duration BRIEF = Duration.ofMillis(100);
  private static final Duration LONG = Duration.ofHours(1);
  private static final String PADDING = " ".repeat(262_144);
  private static final Kind<String, String> CHILD = kind("child");

  private final Witness witness;
  private final boolean isNewCode;

  /**
   * @param isNewCode whether the handlers have a version that the recorded ones have lacked
   */
  RecordedWorkflows(Witness witness, boolean isNewCode) {
    this.witness = witness;
    this.isNewCode = isNewCode;
  }

  void register(Registry registry) {
    registry.handle(Kind.of("order", Order.class, String.class), this::order);
    registry.handle(CHILD, this::child);
    registry.handle(kind("failures"), this::failures);
    registry.handle(kind("flaky").retries(1), this::flaky);
    registry.handle(kind("races"), this::races);
    registry.handle(kind("special"), this::checkpoints);
    registry.handle(kind("chat"), this::chat);
    registry.handle(Kind.of("counter", Integer.class, Integer.class), this::counter);
    registry.handle(kind("large"), this::large);
    registry.handle(Kind.of("account", Integer.class, Account.class), this::account);
    registry.handle(kind("refund"), this::refund);
    registry.handle(kind("booking"), this::booking);
  }

  /** Returns the handler of the kind {@code plain}, which is not typed. */
  TaskHandler plain() {
    return this::untyped;
  }

  private static Kind<String, String> kind(String name) {
    return Kind.of(name, String.class, String.class).retries(0);
  }

  private String order(Order order, Steps steps) throws Exception {
    List<Object> seen = new ArrayList<>(List.of(order, steps.version("first")));
    seen.add(isNewCode && steps.version("second"));
    Receipt receipt =
        new Receipt(Long.MAX_VALUE, new BigDecimal("42.10"), TIME, Card.DEBIT, Optional.empty());
    seen.add(steps.step("charge", Receipt.class, working("charge", receipt)));
    seen.add(Arrays.toString(steps.step("label", working("label", new byte[] {0, -1}))));
    steps.step("mail", () -> witness.work("mail"));
    for (int floor = 1; floor <= 2; floor++) {
      List<Address> found = List.of(new Address("Oslo", floor));
      seen.add(steps.step("find", new TypeReference<List<Address>>() {}, working("find", found)));
      steps.sleep(BRIEF);
    }
    steps.tag("stage", "paid");
    steps.publish(order);
    seen.add(steps.signal(Signal.of("address", Address.class), LONG));
    seen.add(steps.signal(Signal.of("coupon", String.class), BRIEF));
    return end(steps, seen);
  }

  private String child(String word, Steps steps) throws Exception {
    if (word.equals("decline")) {
      throw new Declined(3);
    }
    return step(steps, "inner") + word;
  }

  private String failures(String unused, Steps steps) throws Exception {
    List<Object> seen = new ArrayList<>();
    Step<String> pay = failing("pay", new Declined(1)).retries(1).backoff(BRIEF, BRIEF);
    seen.add(outcome(steps.start(pay)));
    seen.add(outcome(steps.start(failing("check", new PermanentFailure("no such card")))));
    seen.add(outcome(steps.start("declined", CHILD.task("decline"))));
    seen.add(outcome(steps.start("accepted", CHILD.task("accept"))));
    Task dependent = Task.of("echo").after("failures:declined");
    seen.add(outcome(steps.start("dependent", dependent)));
    Pending<String> late = steps.start(failing("late", new Declined(2)));
    steps.first("unread", List.of(late));
    steps.sleep(BRIEF);
    seen.add(outcome(late));
    return end(steps, seen);
  }

  private static String outcome(Pending<?> pending) throws Exception {
    try {
      return String.valueOf(pending.get());
    } catch (Declined e) {
      return e.details();
    } catch (PermanentFailure e) {
      return "permanent: " + e.getMessage();
    } catch (TasksException e) {
      return e.code().name();
    }
  }

  /** Fails its first attempt in a step. */
  private String flaky(String unused, Steps steps) throws Exception {
    String before = step(steps, "before");
    Step<String> shaky =
        steps.attempt() == 1
            ? failing("shaky", new Declined(4))
            : Step.of("shaky", String.class, working("shaky", "steady"));
    return end(steps, List.of(before, steps.step(shaky.retries(0))));
  }

  private String races(String unused, Steps steps) throws Exception {
    List<Object> seen = new ArrayList<>();
    Pending<Void> soon = steps.timer("soon", BRIEF);
    seen.add(steps.first("timed", List.of(steps.nextSignal("never"), soon)).equals(soon));
    Pending<byte[]> fast = steps.nextSignal("fast");
    seen.add(steps.first("signalled", List.of(steps.timer("far", LONG), fast)).equals(fast));
    seen.add(new String(fast.get(), UTF_8));
    Pending<String> quick = steps.start(Step.of("quick", String.class, working("quick", "q")));
    Pending<String> slow = steps.start(Step.of("slow", String.class, working("slow", "s")));
    seen.add(steps.all(List.of(quick, slow)));
    return end(steps, seen);
  }

  private String checkpoints(String unused, Steps steps) throws Exception {
    String before = step(steps, "before");
    Step.Resumable<Integer> load =
        checkpoint -> {
          int floor = checkpoint.load(Address.class).map(Address::floor).orElse(0);
          while (floor < 3) {
            witness.work("floor-" + floor++);
            checkpoint.save(new Address("Oslo", floor));
          }
          return floor;
        };
    return end(steps, List.of(before, steps.step(Step.resumable("load", Integer.class, load))));
  }

  private String chat(String unused, Steps steps) throws Exception {
    List<String> seen = new ArrayList<>();
    steps.emit("hello");
    for (int turn = 1; turn <= 2; turn++) {
      Request.Taken<String, Address> asked =
          steps.request(Request.of("ask", String.class, Address.class));
      steps.step(
          "say",
          () -> {
            witness.work("say");
            steps.emit("you said ");
            steps.emit(asked.value());
          });
      asked.reply(new Address(asked.value(), turn));
      seen.add(asked.value());
    }
    return end(steps, seen);
  }

  private Integer counter(Integer start, Steps steps) throws Exception {
    int sum = start;
    for (int i = 0; i < 2; i++) {
      steps.publish(sum);
      sum += steps.signal(Signal.of("add", Integer.class));
      step(steps, "count");
    }
    return start == 0 ? steps.continueAsNew(sum) : Integer.valueOf(sum);
  }

  private String large(String payload, Steps steps) throws Exception {
    List<String> texts = new ArrayList<>(List.of(payload));
    texts.add(steps.step("load", String.class, working("load", "step" + PADDING)));
    texts.add(steps.run(CHILD.task("child" + PADDING)));
    texts.add(steps.signal(Signal.of("more", String.class)));
    return end(steps, texts.stream().map(it -> it.strip() + it.length()).toList()) + PADDING;
  }

  private Account account(Integer cents, Steps steps) throws Exception {
    List<Integer> deposits = new ArrayList<>();
    steps.keyState(Account.class).ifPresent(it -> deposits.addAll(it.deposits()));
    deposits.add(steps.step("book", Integer.class, working("book", cents)));
    steps.setKeyState(new Account(deposits));
    steps.signal("go");
    return new Account(deposits);
  }

  private String refund(String unused, Steps steps) throws Exception {
    List<String> seen = new ArrayList<>();
    for (String name : List.of("approved", "rejected", "expired")) {
      Duration within = name.equals("expired") ? BRIEF : LONG;
      Vote.Result it =
          steps.vote(name, Vote.of("Refund?", 2, List.of("ada", "bob", "eve"), within));
      seen.add(it.status() + " " + it.decision() + " " + new TreeMap<>(it.votes()));
    }
    return end(steps, seen);
  }

  private String booking(String unused, Steps steps) throws Exception {
    List<String> seen = new ArrayList<>(List.of(step(steps, "reserve")));
    try {
      return end(steps, seen);
    } catch (Cancelled cancel) {
      steps.uncancellable(() -> {
        seen.add(step(steps, "warn"));
        steps.signal("undo");
        seen.add(steps.run(CHILD.task("release")));
      });
    }
    try {
      return step(steps, "forbidden");
    } catch (Cancelled sticky) {
      return steps.id() + seen;
    }
  }

  private CompletionStage<byte[]> untyped(TaskContext task) throws Exception {
    List<Object> seen = new ArrayList<>();
    seen.add(new String(task.resultOf("flaky").get(), UTF_8));
    seen.add(outcome(task.resultOf("failures:declined")));
    seen.add(Arrays.toString(task.step("bytes", working("bytes", new byte[] {0, -1}))));
    seen.add(outcome(task.start(failing("pay", new Declined(5)))));
    seen.add(new String(task.run(Task.of("child", "untyped")), UTF_8));
    try {
      seen.add(new String(task.signal("go"), UTF_8) + new String(task.signal("go"), UTF_8));
    } catch (Cancelled cancel) {
      seen.add(step(task, "warn") + new String(task.signal("undo"), UTF_8));
    }
    seen.add(step(task, "last"));
    return CompletableFuture.completedStage(seen.toString().getBytes(UTF_8));
  }

  /** Waits once more, so that the last run takes all that it has seen from the history. */
  private String end(Steps steps, List<?> seen) throws Exception {
    steps.signal("go");
    return seen + step(steps, "last");
  }

  private String step(TaskContext task, String name) throws Exception {
    return task.step(name, String.class, working(name, name + " is done"));
  }

  private <T> Callable<T> working(String step, T result) {
    return () -> {
      witness.work(step);
      return result;
    };
  }

  private Step<String> failing(String step, Exception failure) {
    return Step.of(
        step,
        String.class,
        () -> {
          witness.work(step);
          throw failure;
        });
  }
}
