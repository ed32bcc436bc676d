package dev.mesh.multijvm.upgrade;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.mesh.Mesh;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.Task;
import dev.mesh.task.TaskContext;
import dev.mesh.task.TasksException;
import dev.mesh.task.steps.Cancelled;
import dev.mesh.task.steps.Pending;
import dev.mesh.task.steps.Step;
import dev.mesh.testkit.MeshApplication;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;

/**
 * The application at the peers of both builds, so it uses only the API of the release. Its steps
 * note their runs in the {@link Journal}.
 */
final class Handlers implements MeshApplication {
  /** The setting with the path of the journal. */
  static final String JOURNAL = "upgrade.journal";

  static final int IMPORTED_ROWS = 1_200;
  static final int EXTRACTS = 100;
  static final int MERGES = 200;
  static final int PAGES = 40;

  private interface Workflow {
    String run(TaskContext task) throws Exception;
  }

  private record Account(String owner, Optional<Integer> limit) {}

  /** Has no constructor for its message alone, and a field that is not serializable. */
  @SuppressWarnings("serial")
  private static final class Overdrawn extends Exception {
    final Account account;

    Overdrawn(Account account) {
      super("no funds");
      this.account = account;
    }
  }

  private final Set<String> failedOnce = ConcurrentHashMap.newKeySet();
  private Journal journal;

  @Override
  public void start(Mesh mesh) {
    journal = new Journal(Path.of(mesh.system().settings().config().getString(JOURNAL)));
    handle(mesh, "work", task -> step(task, "first") + " " + step(task, "second"));
    handle(mesh, "gate", this::gate);
    handle(mesh, "family", this::family);
    handle(mesh, "loop", this::loop);
    handle(mesh, "successor", task -> "after " + text(task.resultOf(text(task.payload())).get()));
    handle(mesh, "declined", Handlers::decline);
    handle(mesh, "fallback", Handlers::fallBack);
    handle(mesh, "import", this::importRows);
    handle(mesh, "report", this::report);
    handle(mesh, "book", this::book);
    handle(mesh, "page", task -> "read");
  }

  private static void handle(Mesh mesh, String kind, Workflow workflow) {
    mesh.tasks()
        .handle(kind, task -> CompletableFuture.completedStage(workflow.run(task).getBytes(UTF_8)));
  }

  private String gate(TaskContext task) throws Exception {
    step(task, "reserve");
    try {
      return text(task.signal("go"));
    } catch (Cancelled e) {
      return step(task, "release");
    }
  }

  private String family(TaskContext task) throws Exception {
    step(task, "plan");
    Pending<byte[]> worker = task.start("worker", Task.of("work").limit("children", 2));
    Pending<byte[]> gate = task.start("gate", Task.of("gate"));
    connect(task);
    return String.join(" ", text(worker.get()), text(gate.get()), step(task, "last"));
  }

  /** Starts a child in each life, and adds each signal to the payload of the next life. */
  private String loop(TaskContext task) throws Exception {
    String taken = text(task.payload());
    step(task, "life-" + taken.length());
    task.start("child-" + taken.length(), Task.of("gate"));
    task.publish(taken);
    return task.continueAsNew((taken + text(task.signal("next"))).getBytes(UTF_8));
  }

  private static String decline(TaskContext task) {
    throw new PermanentFailure("the card of " + task.id() + " was declined");
  }

  /** Catches the failures of a step, a parallel step and a child, and reads them after a wait. */
  private static String fallBack(TaskContext task) throws Exception {
    Callable<String> charge =
        () -> {
          throw new Overdrawn(new Account("ada", Optional.of(500)));
        };
    List<String> reasons = new ArrayList<>();
    Pending<String> unseen = task.start(Step.of("deposit", String.class, charge));
    try {
      task.step("charge", String.class, charge);
    } catch (Overdrawn e) {
      reasons.add(e.account.owner());
    }
    try {
      task.run(Task.of("declined"));
    } catch (TasksException e) {
      reasons.add(e.code().name());
    }
    task.signal("go");
    try {
      unseen.get();
    } catch (Overdrawn e) {
      reasons.add(e.account.limit().orElseThrow().toString());
    }
    return String.join(" ", reasons);
  }

  /** Has a retried step in a history so long that the release cuts its previews at the end. */
  private String importRows(TaskContext task) throws Exception {
    connect(task);
    for (int row = 0; row < IMPORTED_ROWS; row++) {
      step(task, "row-" + row);
    }
    return step(task, "imported");
  }

  /** Starts children with so many predecessors that the release makes too large a log entry. */
  private String report(TaskContext task) throws Exception {
    task.all(children(task, "extract-", EXTRACTS, Task.of("echo")));
    String[] extracts =
        IntStream.range(0, EXTRACTS)
            .mapToObj(n -> task.id() + ":extract-" + n)
            .toArray(String[]::new);
    step(task, "extracted");
    return task.all(children(task, "merge-", MERGES, Task.of("echo").after(extracts))).size()
        + " merged";
  }

  /** Starts children with 4 MB of payloads. */
  private String book(TaskContext task) throws Exception {
    step(task, "opened");
    Task page = Task.of("page").payload(new byte[100_000]);
    return task.all(children(task, "page-", PAGES, page)).size() + " read";
  }

  private static List<Pending<byte[]>> children(
      TaskContext task, String prefix, int count, Task child) {
    return IntStream.range(0, count).mapToObj(n -> task.start(prefix + n, child)).toList();
  }

  /** Runs a step that fails the first time at each peer. */
  private void connect(TaskContext task) throws Exception {
    Step<Boolean> flaky =
        Step.of(
            "connect",
            Boolean.class,
            () -> {
              if (failedOnce.add(task.id())) {
                throw new IOException("connection reset");
              }
              return true;
            });
    task.start(flaky.retries(20)).get();
  }

  /** Runs a step whose result is its name. */
  private String step(TaskContext task, String name) throws Exception {
    task.step(name, () -> journal.noteRun(task.id(), name));
    return name;
  }

  private static String text(byte[] bytes) {
    return new String(bytes, UTF_8);
  }
}
