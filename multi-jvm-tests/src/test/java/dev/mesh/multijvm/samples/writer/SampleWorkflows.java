package dev.mesh.multijvm.samples.writer;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.mesh.Mesh;
import dev.mesh.task.Task;
import dev.mesh.task.TaskContext;
import dev.mesh.task.steps.Cancelled;
import dev.mesh.task.steps.Pending;
import dev.mesh.task.steps.Step;
import dev.mesh.task.steps.WrongVersion;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.function.BiConsumer;

/**
 * The handlers of the {@link Workflows}. Each step's result says in which phase the step has run,
 * so the result of a workflow shows whether a finished step has run again.
 *
 * <p>This class needs the API of 9199b788, and {@code make-sample} leaves it out for 8b0f8337. So
 * the other classes know only its name, as {@link Handlers#UNTYPED}.
 */
public final class SampleWorkflows implements BiConsumer<Mesh, String> {
  private static final Duration FAR = Duration.ofDays(70_000);

  private interface Workflow {
    String run(TaskContext task) throws Exception;
  }

  private String phase;

  /** Registers the handlers at a peer, for one phase. */
  @Override
  public void accept(Mesh mesh, String phaseOfPeer) {
    phase = phaseOfPeer;
    handle(mesh, "gate", task -> join(step(task, "begun"), signal(task, "go")));
    handle(mesh, "inbox", this::inbox);
    handle(mesh, "race", this::race);
    handle(mesh, "retrying", this::retrying);
    handle(mesh, "attempts", task -> join(step(task, "begun"), failWhenWritten("tried")));
    handle(mesh, "catching", this::catching);
    handle(mesh, "parallel", this::parallel);
    handle(mesh, "family", this::family);
    handle(mesh, "guardian", task -> text(task.start("child", Task.of("attempts")).get()));
    handle(mesh, "loop", this::loop);
    handle(mesh, "versions", this::versions);
    handle(mesh, "outdated", this::outdated);
    handle(mesh, "successor", SampleWorkflows::successor);
    handle(mesh, "booking", this::booking);
    Sample.ROUNDS.forEach(round -> handle(mesh, round + "-booking", this::booking));
  }

  private static void handle(Mesh mesh, String kind, Workflow workflow) {
    mesh.tasks()
        .handle(kind, task -> CompletableFuture.completedStage(workflow.run(task).getBytes(UTF_8)));
  }

  /** Takes two queued signals, waits, and takes three more. */
  private String inbox(TaskContext task) {
    String taken = join(signal(task, "add"), signal(task, "add"));
    task.publish(taken);
    signal(task, "go");
    return join(taken, signal(task, "add"), signal(task, "add"), signal(task, "add"));
  }

  /** Has one race that is decided, and three that are open. */
  private String race(TaskContext task) throws Exception {
    Pending<byte[]> loser = task.nextSignal("loser");
    Pending<Void> soon = task.timer("soon", Duration.ofMillis(1));
    Pending<Void> due = task.timer("due", Duration.parse(text(task.payload())));
    Pending<Void> far = task.timer("far", FAR);
    boolean hasSoonWon = task.first("decided", List.of(loser, soon)).equals(soon);
    boolean hasDueWon = task.first("open", List.of(far, due)).equals(due);
    String answer = task.signal("go", FAR).map(SampleWorkflows::text).orElse("timed out");
    return join("soon won: " + hasSoonWon, "due won: " + hasDueWon, answer, text(loser.get()));
  }

  private String retrying(TaskContext task) throws Exception {
    Duration pause = Duration.parse(text(task.payload()));
    Step<String> flaky = Step.of("flaky", String.class, () -> failWhenWritten("tried"));
    return join(step(task, "begun"), task.start(flaky.retries(3).backoff(pause, pause)).get());
  }

  private String catching(TaskContext task) throws Exception {
    String outcome;
    try {
      outcome = task.step("flaky", String.class, () -> failWhenWritten("tried"));
    } catch (IOException e) {
      outcome = "caught " + e.getMessage();
    }
    return join(outcome, step(task, "went-on"), signal(task, "go"));
  }

  /** Has a finished step, and one that runs until its peer is killed. */
  private String parallel(TaskContext task) throws Exception {
    Pending<String> quick = task.start(Step.of("quick", String.class, () -> stamp("quick")));
    Pending<String> slow = task.start(Step.of("slow", String.class, this::blockWhenWritten));
    return String.join(", ", task.all(List.of(quick, slow)));
  }

  private String family(TaskContext task) throws Exception {
    Pending<byte[]> done = task.start("done", Task.of("stamp"));
    Pending<byte[]> attached = task.start("attached", Task.of("gate"));
    task.startDetached("detached", Task.of("gate"));
    return join(text(done.get()), text(attached.get()));
  }

  /** Starts two children in each life, and continues as new with each signal but {@code end}. */
  private String loop(TaskContext task) throws Exception {
    List<String> taken = new ArrayList<>(List.of(text(task.payload()).split(" ", -1)));
    task.start("attached-" + taken.size(), Task.of("gate"));
    task.startDetached("detached-" + taken.size(), Task.of("gate"));
    task.publish(taken.size());
    String next = signal(task, "next");
    taken.add(next);
    String all = String.join(" ", taken);
    return next.equals("end")
        ? join(all, signal(task, "kept"))
        : task.continueAsNew(all.getBytes(UTF_8));
  }

  /** Has one version from the start, and gets a second in the code that opens the sample. */
  private String versions(TaskContext task) throws Exception {
    boolean hasFirst = task.version("first");
    boolean hasSecond = !isWritten() && task.version("second");
    return join("first: " + hasFirst, "second: " + hasSecond, step(task, "on"), signal(task, "go"));
  }

  private String outdated(TaskContext task) throws Exception {
    String begun = step(task, "begun");
    if (isWritten()) {
      throw new WrongVersion("this code is too old");
    }
    return join(begun, step(task, "ended"));
  }

  /** Returns the outcomes of the predecessors that the payload names. */
  private static String successor(TaskContext task) {
    List<String> outcomes = new ArrayList<>();
    for (String id : text(task.payload()).split(" ", -1)) {
      try {
        outcomes.add(text(task.resultOf(id).get()));
      } catch (Exception e) {
        outcomes.add("no result");
      }
    }
    return String.join(", ", outcomes);
  }

  /** Waits for its cancel. The clean-up sleeps for as long as the payload says. */
  private String booking(TaskContext task) throws Exception {
    String reserved = step(task, "reserved");
    try {
      return signal(task, "go");
    } catch (Cancelled e) {
      String warned = step(task, "warned");
      task.sleep(Duration.parse(text(task.payload())));
      return join(reserved, warned, step(task, "released"));
    }
  }

  private String step(TaskContext task, String name) throws Exception {
    return task.step(name, String.class, () -> stamp(name));
  }

  private String stamp(String what) {
    return what + " when " + phase;
  }

  private String failWhenWritten(String what) throws IOException {
    if (isWritten()) {
      throw new IOException(stamp("broken"));
    }
    return stamp(what);
  }

  private String blockWhenWritten() throws InterruptedException {
    if (isWritten()) {
      new CountDownLatch(1).await();
    }
    return stamp("slow");
  }

  private boolean isWritten() {
    return phase.equals(SampleApplication.WRITTEN);
  }

  private static String signal(TaskContext task, String name) {
    return text(task.signal(name));
  }

  private static String text(byte[] bytes) {
    return new String(bytes, UTF_8);
  }

  private static String join(String... parts) {
    return String.join(", ", parts);
  }
}
