import dev.mesh.client.RemoteMesh;
import dev.mesh.client.worker.RemoteWorkflows;
import dev.mesh.client.worker.WorkerOptions;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.steps.Pending;
import dev.mesh.task.steps.Step;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Signal;
import dev.mesh.workflow.Steps;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** The Java worker for the programs of bounds.py. It serves one kind, and prints each effect. */
public class TypedInterpreter {
  static final Signal<String> ITEM = Signal.of("item", String.class);

  record Program(List<Statement> statements, List<String> seen, String carried) {}

  interface Call<T> {
    T make(int number) throws Exception;
  }

  record Statement(String verb, String name, int count, int bytes) {
    String nameOf(int number) {
      return name + "-" + number;
    }

    String value(int number) {
      return number + ".".repeat(bytes - 2 - String.valueOf(number).length());
    }

    <T> List<T> each(Call<T> call) throws Exception {
      List<T> results = new ArrayList<>();
      for (int number = 0; number < count; number++) {
        results.add(call.make(number));
      }
      return results;
    }
  }

  private final Set<String> retried = ConcurrentHashMap.newKeySet();

  public static void main(String[] args) throws InterruptedException {
    new TypedInterpreter().serve(args[0]);
  }

  final void serve(String name) throws InterruptedException {
    var options = WorkerOptions.DEFAULT.concurrency(8).sessionTimeout(Duration.ofMinutes(2));
    var workflows = RemoteWorkflows.of(RemoteMesh.at(System.getenv("MESH_URL")), options);
    workflows.handle(kind(name + "-echo", String.class, String.class), (value, steps) -> value);
    workflows.handle(kind(name, Program.class, String[].class), this::interpret);
    Thread.currentThread().join();
  }

  <P, R> Kind<P, R> kind(String name, Class<P> payload, Class<R> result) {
    return Kind.of(name, payload, result).retries(1);
  }

  private String[] interpret(Program program, Steps steps) throws Exception {
    List<String> seen = new ArrayList<>(program.seen());
    seen.add("carried: " + program.carried().length());
    List<Statement> rest = new ArrayList<>(program.statements());
    while (!rest.isEmpty()) {
      Statement it = rest.remove(0);
      List<String> values = new ArrayList<>();
      run(it, steps, values);
      seen.add(
          "%s: %d with the checksum %d".formatted(it.name(), values.size(), values.hashCode()));
      if (it.verb().equals("relay") && it.count() > 1) {
        rest.add(0, new Statement(it.verb(), it.name(), it.count() - 1, it.bytes()));
      }
      if (it.verb().equals("relay") || it.verb().equals("afresh")) {
        return steps.continueAsNew(new Program(rest, seen, values.get(0)));
      }
    }
    return seen.toArray(String[]::new);
  }

  /** Runs a statement, and adds the values that the handler gets. */
  void run(Statement it, Steps steps, List<String> got) throws Exception {
    switch (it.verb()) {
      case "steps" -> got.addAll(it.each(n -> steps.step(step(steps, it.name(), it.value(n)))));
      case "parallel", "branches" ->
          got.addAll(steps.all(it.each(n -> steps.start(step(steps, it.nameOf(n), it.value(n))))));
      case "caught" -> got.addAll(it.each(n -> caught(steps, it.nameOf(n), it.value(n))));
      case "children" -> got.addAll(steps.all(it.each(n -> child(steps, it, n, "-echo"))));
      case "attach" -> it.each(n -> child(steps, it, n, "-unserved"));
      case "timers", "sleep" -> steps.all(it.each(n -> timer(steps, it.nameOf(n))));
      case "first" -> {
        var timers = it.each(n -> steps.timer(it.nameOf(n), Duration.ofHours(it.count() - 1L - n)));
        got.add(String.valueOf(timers.indexOf(steps.first(it.name(), timers))));
      }
      case "chunks" -> steps.step(it.name(), () -> it.each(it::value).forEach(steps::emit));
      case "publish" -> steps.publish(it.value(0));
      case "queue", "resend", "names", "cancel" -> {
        steps.tag("at", it.name());
        steps.signal("go");
      }
      case "take" -> got.addAll(it.each(n -> steps.signal(ITEM)));
      case "relay" -> got.add(steps.signal(ITEM));
      case "poll" -> {
        for (Optional<String> item; (item = steps.signal(ITEM, Duration.ZERO)).isPresent(); ) {
          got.add(item.get());
        }
      }
      case "beat-step" -> beat(steps, it, steps.start(step(steps, it.name(), "")), got);
      case "beat-child" -> beat(steps, it, child(steps, it, 0, "-echo"), got);
      case "beat-timer" -> beat(steps, it, timer(steps, it.name()), got);
      case "retry" -> {
        if (retried.add(steps.id())) {
          throw new IOException("the first attempt fails");
        }
      }
      case "afresh" -> got.add(it.value(0));
      default -> throw new PermanentFailure("the verb '%s' is unknown".formatted(it.verb()));
    }
  }

  static Step<String> step(Steps steps, String name, String value) {
    String effect = "%s %d %s".formatted(steps.id(), value.hashCode(), name);
    return Step.of(
        name,
        String.class,
        () -> {
          System.out.println(effect);
          return value;
        });
  }

  static Pending<Void> timer(Steps steps, String name) {
    return steps.timer(name, Duration.ofMillis(1));
  }

  private Pending<String> child(Steps steps, Statement it, int number, String suffix) {
    var kind = kind(steps.kind() + suffix, String.class, String.class);
    return steps.start(it.nameOf(number), kind.task(it.value(number)));
  }

  private static String caught(Steps steps, String name, String value) throws Exception {
    try {
      return steps.step(
          name,
          String.class,
          () -> {
            throw new PermanentFailure(value);
          });
    } catch (PermanentFailure e) {
      return e.getMessage();
    }
  }

  private static void beat(Steps steps, Statement it, Pending<?> rival, List<String> got)
      throws Exception {
    Pending<String> item = steps.nextSignal(ITEM);
    while (steps.first(it.nameOf(got.size()), List.of(item, rival)) == item) {
      got.add(item.get());
      item = steps.nextSignal(ITEM);
    }
  }
}
