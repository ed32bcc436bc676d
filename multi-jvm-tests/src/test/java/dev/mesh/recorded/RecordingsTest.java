package dev.mesh.recorded;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.client.Reply;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.task.TaskClaims;
import dev.mesh.task.TaskHandler;
import dev.mesh.task.json.runs.Claiming;
import dev.mesh.task.json.runs.NewSteps;
import dev.mesh.task.json.runs.ResultJson;
import dev.mesh.task.replay.HandlerRun;
import dev.mesh.task.replay.host.HistoryPage;
import dev.mesh.task.replay.host.RunHost;
import dev.mesh.task.replay.host.RunInput;
import dev.mesh.task.replay.host.RunOutput;
import dev.mesh.task.replay.host.StepRequest;
import dev.mesh.wire.Wire;
import dev.mesh.workflow.Handler;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.KindHandler;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs today's library on each history that a released Java worker has written. The run must work
 * on the same steps, have the same effects, and end in the same way; see {@code histories.md}.
 */
class RecordingsTest {
  private static final ObjectMapper JSON = new ObjectMapper();

  private static final String EFFECT =
      "(reply|rejected|heard|aside|announced|undone|unwind|stop|send|note:untag):.*"
          + "|note:(key|counts|settled)|note:chunk:\\d+:.+";

  /** The effects whose values have the words of an error. */
  private static final String WORDED = "(aside|unwind):.*";

  /** The fields of a request that say what its effect is. */
  private static final List<String> CONTENTS =
      List.of(
          "/value",
          "/valueBase64",
          "/taskId",
          "/task/kind",
          "/task/payload",
          "/task/payloadBase64");

  static List<Path> releases() throws IOException {
    try (Stream<Path> all = Files.list(Path.of("../runtime/conformance/recordings"))) {
      return all.filter(it -> it.getFileName().toString().matches("[0-9a-f]{8}")).sorted().toList();
    }
  }

  @ParameterizedTest
  @MethodSource("releases")
  void eachHistoryGoesOnAsInItsRelease(Path release) throws IOException {
    JsonNode file = JSON.readTree(release.resolve("java.json").toFile());
    file.required("runs").required(0);
    Map<String, JsonNode> written = new HashMap<>();
    assertAll(
        file.get("runs")
            .valueStream()
            .map(run -> () -> checkBothWays(run, file.get("values"), written)));
  }

  /**
   * Replays a run as it is recorded, and then with today's entries in place of the release's.
   *
   * @param written the entries that today's library has written so far, by task and name
   */
  private static void checkBothWays(JsonNode run, JsonNode values, Map<String, JsonNode> written) {
    List<ObjectNode> sent = check(run, run.get("claim"), values);
    String task = run.at("/claim/id").asText() + " ";
    List<JsonNode> own = run.path("own").valueStream().toList();
    if (!own.isEmpty()) {
      ObjectNode claim = run.get("claim").deepCopy();
      run.at("/claim/steps")
          .valueStream()
          .map(it -> own.contains(it.get("name")) ? written.get(task + it.get("name")) : it)
          .filter(Objects::nonNull)
          .forEach(claim.putArray("steps")::add);
      sent = check(run, claim, values);
    }
    if (run.has("own")) {
      sent.forEach(it -> written.put(task + it.get("name"), it));
    }
  }

  /** Returns the requests of the replay. */
  private static List<ObjectNode> check(JsonNode recorded, JsonNode claimed, JsonNode values) {
    Replay replay = new Replay(Reply.of(claimed, Claiming.Run.class).value(), values);
    ObjectNode end = replay.run();
    String claim = claimed.toString();
    assertEquals(endOf(recorded.get("end")), endOf(end), () -> end.path("error") + " in " + claim);
    assertEquals(recorded.get("works").toString(), JSON.valueToTree(replay.works) + "", claim);
    assertEquals(
        effectsOf(recorded.get("requests").valueStream()), effectsOf(replay.sent.stream()), claim);
    return replay.sent;
  }

  /** Leaves out the words of an error. */
  private static JsonNode endOf(JsonNode report) {
    ObjectNode end = report.deepCopy();
    end.remove(List.of("token", "steps"));
    return end.put("error", end.has("error"));
  }

  private static List<String> effectsOf(Stream<? extends JsonNode> requests) {
    return requests
        .filter(it ->
            it.has("task") || it.has("timerMillis") || it.get("name").asText().matches(EFFECT))
        .map(it ->
            it.get("name").asText().replaceFirst("chunk:\\d+", "chunk")
                + (it.get("name").asText().matches(WORDED)
                    ? ""
                    : CONTENTS.stream().map(it::at).toList()))
        .toList();
  }

  /** One run on a mesh in memory, in which nothing else happens. */
  private static final class Replay implements RunHost, RecordedWorkflows.Registry {
    private final List<String> works = new ArrayList<>();
    private final List<ObjectNode> sent = new ArrayList<>();
    private final Map<String, TaskHandler> handlers = new HashMap<>();
    private final Map<String, Bytes> values = new HashMap<>();
    private final Claiming.Run claim;
    private final HistoryPage history;

    Replay(Claiming.Run claim, JsonNode largeValues) {
      this.claim = claim;
      this.history = new Claiming.History(claim.steps(), false).toPage();
      largeValues.forEachEntry((name, it) ->
          values.put(name, Bytes.utf8(it.asText().replace("*", " ".repeat(262_144)))));
    }

    @Override
    public <P, R> void handle(Kind<P, R> kind, Handler<P, R> handler) {
      handlers.put(kind.name(), new KindHandler<>(kind, handler));
    }

    /** Returns the last report. */
    ObjectNode run() {
      RecordedWorker.register(this, works::add, true);
      handlers.put("plain", new RecordedWorkflows(works::add, true).plain());
      TaskClaims.Claimed task = claim.task();
      RunInput input =
          RunInput.of(task, history, LargeValue.MAX_BYTES, claim.batch(), claim.attempt());
      RunOutput output = new HandlerRun(input, this).run(handlers.get(task.kind()));
      store(output.requests());
      return Wire.write(ResultJson.of(task.token(), output));
    }

    @Override
    public void store(List<StepRequest> requests) {
      sent.addAll(NewSteps.of(claim.task().token(), requests).steps());
    }

    @Override
    public HistoryPage read(int from) {
      return HistoryPage.EMPTY;
    }

    @Override
    public LargeValue putValue(Bytes content) {
      LargeValue value = LargeValue.of(content);
      values.put(value.name(), content);
      return value;
    }

    @Override
    public Bytes getValue(LargeValue value) {
      return values.get(value.name());
    }

    @Override
    public void execute(Runnable work) {
      work.run();
    }

    @Override
    public void later(long millis, Runnable action) {}

    @Override
    public int level() {
      return claim.featureLevel();
    }

    @Override
    public String describe(Throwable failure) {
      return failure.toString();
    }

    @Override
    public void warn(String message) {}

    @Override
    public void progress(String note) {}

    @Override
    public void print(String text) {}
  }
}
