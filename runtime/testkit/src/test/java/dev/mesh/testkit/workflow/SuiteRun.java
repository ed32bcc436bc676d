package dev.mesh.testkit.workflow;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import dev.mesh.json.MeshJson;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.protocols.tasks.history.Continuation;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.History.Wait;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.TaskHandler;
import dev.mesh.task.TaskMetadata;
import dev.mesh.task.TasksException;
import dev.mesh.task.failure.FailureEntries;
import dev.mesh.task.replay.HandlerRun;
import dev.mesh.task.replay.host.Attempt;
import dev.mesh.task.replay.host.HistoryPage;
import dev.mesh.task.replay.host.RunHost;
import dev.mesh.task.replay.host.RunInput;
import dev.mesh.task.replay.host.RunOutput;
import dev.mesh.task.replay.host.StepRequest;
import dev.mesh.task.steps.Checkpoint;
import dev.mesh.task.steps.OutcomeUnknown;
import dev.mesh.task.steps.StepStopped;
import dev.mesh.workflow.Door;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.KindHandler;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** A run in a file of the suite, which histories.md defines. */
@JsonInclude(JsonInclude.Include.NON_DEFAULT)
@JsonIgnoreProperties("about")
record SuiteRun(
    String program,
    String part,
    boolean cleanup,
    boolean notes,
    boolean sticky,
    boolean exact,
    int level,
    String seed,
    int failures,
    Integer ownRetries,
    boolean warns,
    Map<String, Integer> fails,
    Map<String, String> values,
    List<String> history,
    List<String> arrives,
    List<String> trace,
    String end) {
  private static final Kind<String, String> EXACT =
      Interpreter.TYPED.retries(2).backoff(Duration.ofMinutes(1), Duration.ofMinutes(1)).exact();
  private static final Set<String> UNTRACED =
      Set.of("note:types", "note:policy", "note:failure", "note:stack", "note:try");

  SuiteRun {
    fails = fails == null ? Map.of() : fails;
    values = values == null ? Map.of() : values;
    history = history == null ? List.of() : history;
    arrives = arrives == null ? List.of() : arrives;
    trace = trace == null ? List.of() : trace;
  }

  /** Returns this run with the trace and the end that the Java library has for it. */
  SuiteRun carriedOut(List<Op> ops) {
    Host host = new Host();
    RunInput input =
        new RunInput(
            cleanup ? Play.TASK + ":cleanup" : Play.TASK,
            Interpreter.KIND,
            Bytes.wrap(MeshJson.write(part)),
            1,
            1,
            Optional.empty(),
            TaskMetadata.NONE,
            new HistoryPage(host.entries.subList(0, history.size()), false),
            LargeValue.MAX_BYTES,
            List.of(),
            new Attempt(
                Optional.ofNullable(seed),
                failures,
                Optional.ofNullable(ownRetries),
                false,
                List.of()));
    RunOutput output = new HandlerRun(input, host).run(handlerOf(ops, host));
    host.store(output.requests());
    return new SuiteRun(
        program,
        part,
        cleanup,
        notes,
        sticky,
        exact,
        level,
        seed,
        failures,
        ownRetries,
        warns,
        fails,
        values,
        history,
        arrives,
        host.trace,
        endOf(output));
  }

  private TaskHandler handlerOf(List<Op> ops, Host host) {
    if (exact) {
      Api.Policy policy = new Api.Policy(EXACT.retries(), Optional.empty(), Exactness.NEVER);
      return new KindHandler<>(
          EXACT,
          (payload, steps) ->
              new Interpreter(new Api.Typed(steps, policy), host).run(ops, payload));
    }
    return task -> {
      if (sticky) {
        task.stickyCancel();
      }
      return CompletableFuture.completedStage(
          MeshJson.write(new Interpreter(new Api.Untyped(task), host).run(ops, part)));
    };
  }

  private static String endOf(RunOutput end) {
    return switch (end.outcome()) {
      case SUCCESS -> "result " + end.output().asUtf8();
      case FAILURE -> "error";
      case PERMANENT_FAILURE -> "permanent";
      case WRONG_VERSION -> "wrongVersion";
      case SUSPENDED -> "waitFor " + Wait.fromBytes(end.output()).step();
      case CONTINUED -> {
        Continuation next = Continuation.fromBytes(end.output());
        yield Stream.concat(
                Stream.of("continueAsNew", next.payload().asUtf8()),
                next.lastTaken().stream().sorted())
            .collect(Collectors.joining(" "));
      }
      case STEP -> throw new AssertionError("nothing stops a run of the suite");
    };
  }

  static Stream<LargeValue> largeValuesIn(History history) {
    return history.entries().stream().flatMap(it -> LargeValue.referredBy(it.result()).stream());
  }

  private static boolean isFailure(String name, Bytes value) {
    return name.matches("(failed|unseen|cause):.*") && !value.isEmpty();
  }

  /** Returns an entry as the files have it. */
  static String textOf(String name, Bytes value) {
    if (name.equals("unwind:")) {
      return name + "=" + value.asUtf8().split(" ", 2)[0];
    } else if (!isFailure(name, value)) {
      return name + "=" + value.asUtf8();
    }
    Throwable failure = FailureEntries.read(value, SuiteRun.class.getClassLoader());
    String text = Interpreter.textOfFailure(failure).orElseThrow();
    return name
        + "="
        + (failure instanceof PermanentFailure ? text.replace("declined", "permanent") : text);
  }

  private static HistoryEntry entryOf(String text) {
    String[] parts = text.split("=", 2);
    Bytes value = Bytes.utf8(parts[1]);
    return new HistoryEntry(
        parts[0],
        0,
        isFailure(parts[0], value) ? FailureEntries.write(failureOf(parts[1]), it -> it) : value);
  }

  private static Exception failureOf(String text) {
    if (text.startsWith(Interpreter.UNKNOWN)) {
      return new OutcomeUnknown(
          "step '%s'".formatted(text.substring(Interpreter.UNKNOWN.length())));
    }
    String[] words = text.split(" ", 2);
    return switch (words[0]) {
      case "declined" -> new Interpreter.Declined(Integer.parseInt(words[1]));
      case "permanent" -> new PermanentFailure("declined " + words[1]);
      case "stopped" -> new StepStopped(text);
      case "superseded" -> new TasksException.Superseded(text, words[1]);
      default -> new TasksException(TasksException.Code.NOT_COMPLETED, text);
    };
  }

  /** A mesh in memory, in which nothing else happens. */
  private final class Host implements RunHost, Interpreter.World {
    private final List<HistoryEntry> entries =
        Stream.concat(history.stream(), arrives.stream()).map(SuiteRun::entryOf).toList();
    private final List<String> trace = new ArrayList<>();
    private final Map<String, String> stored = new HashMap<>(values);

    @Override
    public LargeValue putValue(Bytes content) {
      LargeValue value = LargeValue.of(content);
      trace.add("put " + value.name());
      stored.put(value.name(), content.asUtf8());
      return value;
    }

    @Override
    public Bytes getValue(LargeValue value) {
      return Bytes.utf8(stored.get(value.name()).replace("*", Interpreter.PADDING));
    }

    @Override
    public int work(Op step, Consumer<String> stream) {
      trace.add("work " + step.id());
      IntStream.rangeClosed(1, step.emits()).forEach(it -> stream.accept(step.id() + "." + it));
      return fails.getOrDefault(step.id(), 0);
    }

    @Override
    public int resume(Op step, Consumer<String> stream, Checkpoint checkpoint)
        throws InterruptedException {
      int code = work(step, stream);
      checkpoint.save(checkpoint.load(Integer.class).orElse(0) + 1);
      return code;
    }

    @Override
    public void asked(String idempotencyKey, int tryNumber) {
      trace.add("key " + idempotencyKey + " try " + tryNumber);
    }

    @Override
    public void undoes(String key, String result) {
      trace.add("was " + key + " " + result);
    }

    @Override
    public void store(List<StepRequest> requests) {
      for (StepRequest it : requests) {
        if (warns && it.entry().equals("note:warnings")) {
          continue;
        }
        boolean isExact = history.contains("mesh.exact=true") || trace.contains("mesh.exact=true");
        if (it.entry().equals("note:calls") ? isExact : !UNTRACED.contains(it.entry())) {
          trace.add(
              it.entry().matches("mesh\\.(now|uuid|random).*|aside:.*")
                  ? it.entry() + "=?"
                  : describeRequest(it));
        }
      }
    }

    private String describeRequest(StepRequest request) {
      if (request instanceof StepRequest.Child it) {
        return "child %s %s %s %s%s"
            .formatted(
                it.name(),
                it.task().kind(),
                it.task().payload().asUtf8(),
                it.isDetached() ? "detached" : "attached",
                it.hasOwnId() ? " " + it.task().id() : "");
      }
      StepCommand command = ((StepRequest.Plain) request).command();
      return command instanceof StepCommand.StartTimer it
          ? "timer %s %d".formatted(it.name(), it.millis())
          : textOf(command.name(), ((StepCommand.Store) command).value());
    }

    @Override
    public Door door() {
      return SuiteDoor.tracingTo(trace);
    }

    @Override
    public HistoryPage read(int from) {
      return new HistoryPage(entries.subList(from, entries.size()), false);
    }

    @Override
    public void execute(Runnable work) {
      work.run();
    }

    @Override
    public void later(long millis, Runnable action) {}

    /** The suite says nothing about logs, and this host takes any warning for a fault. */
    @Override
    public boolean isForApplication() {
      return false;
    }

    @Override
    public int level() {
      return level > 0 ? level : notes ? Build.LEVEL_2 : Build.BASE_LEVEL;
    }

    @Override
    public String describe(Throwable failure) {
      return failure.toString();
    }

    @Override
    public void warn(String message) {
      if (!warns
          && !message.contains("a task that has completed")
          && !(exact && level < Build.LEVEL_4 && message.contains("level 4"))) {
        throw new AssertionError(message);
      }
    }

    @Override
    public void progress(String note) {}

    @Override
    public void print(String text) {}
  }
}
