package dev.mesh.testkit.values;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.task.TaskMetadata;
import dev.mesh.task.replay.HandlerRun;
import dev.mesh.task.replay.host.Attempt;
import dev.mesh.task.replay.host.HistoryPage;
import dev.mesh.task.replay.host.RunHost;
import dev.mesh.task.replay.host.RunInput;
import dev.mesh.task.replay.host.StepRequest;
import dev.mesh.task.steps.Step;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.KindHandler;
import dev.mesh.workflow.Request;
import dev.mesh.workflow.Signal;
import dev.mesh.workflow.Steps;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** A workflow that takes a drawn value through each place, and its replay in a new process. */
final class Journey {
  static final Signal<Void> END = Signal.of("end", Void.class);

  final DrawnValue drawn;
  private final boolean isExact;
  final Kind<Object, Object> kind;
  final Kind<Object, Object> child;
  final Request<Object, Object> request;

  /** The values of the latest run, by the words with which a warning names the place. */
  final Map<String, Object> seen = new LinkedHashMap<>();

  Journey(long seed) {
    drawn = new DrawnValue(seed);
    isExact = seed % 2 == 0 && !drawn.mayBeLossy;
    kind = drawnFrom(Kind.of("journey", drawn.type, drawn.type));
    child = drawnFrom(Kind.of("child", drawn.type, drawn.type));
    request = Request.of("ask", drawn.type, drawn.type);
  }

  private Kind<Object, Object> drawnFrom(Kind<Object, Object> plain) {
    return isExact ? plain.exact() : plain;
  }

  Object run(Object payload, Steps steps) throws Exception {
    seen.put("the payload of kind 'journey'", payload);
    seen.put("the state of the key", steps.keyState(drawn.type).orElse(null));
    seen.put(
        "the result of step 'draw'", steps.step(Step.of("draw", drawn.type, () -> drawn.value)));
    seen.put("the child", steps.run(child.task(drawn.value)));
    Request.Taken<Object, Object> asked = steps.request(request);
    seen.put("the signal 'ask'", asked.value());
    asked.reply(drawn.value);
    steps.signal(END);
    return drawn.value;
  }

  String describeSeen() {
    return DrawnValue.describe(new ArrayList<>(seen.values()), true);
  }

  /**
   * Replays each line {@code SEED PAYLOAD NAME=VALUE...} of a file, and writes what it has seen.
   */
  public static void main(String[] files) throws IOException {
    Files.write(
        Path.of(files[1]),
        Files.readAllLines(Path.of(files[0])).stream().map(Journey::replay).toList());
  }

  private static String replay(String line) {
    String[] words = line.split(" ");
    Journey journey = new Journey(Long.parseLong(words[0]));
    List<HistoryEntry> history =
        Stream.of(words)
            .skip(2)
            .map(it -> it.split("=", 2))
            .map(it -> new HistoryEntry(it[0], 0, bytesOf(it[1])))
            .toList();
    RunInput task =
        new RunInput(
            "t",
            "journey",
            bytesOf(words[1]),
            2,
            2,
            Optional.empty(),
            TaskMetadata.NONE,
            new HistoryPage(history, false),
            1 << 20,
            List.of(),
            Attempt.UNKNOWN);
    new HandlerRun(task, new Host()).run(new KindHandler<>(journey.kind, journey::run));
    return journey.describeSeen();
  }

  private static Bytes bytesOf(String hex) {
    return Bytes.wrap(HexFormat.of().parseHex(hex));
  }

  /** A replay needs nothing of a mesh. */
  private static final class Host implements RunHost {
    @Override
    public void store(List<StepRequest> requests) {
      throw new AssertionError("a replay stores " + requests);
    }

    @Override
    public HistoryPage read(int from) {
      return HistoryPage.EMPTY;
    }

    @Override
    public void execute(Runnable work) {
      work.run();
    }

    @Override
    public String describe(Throwable failure) {
      return failure.toString();
    }

    @Override
    public int level() {
      return Build.LATEST_LEVEL;
    }

    @Override
    public void warn(String message) {}

    @Override
    public void progress(String note) {}

    @Override
    public void print(String text) {}
  }
}
