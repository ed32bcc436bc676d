// An AI agent as a workflow, at a peer of its own. It streams its text, reads a large log, asks
// another agent, and acts once two of three people agree. runtime/docs/coordination/decisions.md goes through
// a run. After a build:
//   MESH_LOG_DIR=/tmp java -Dlogback.configurationFile=config/logback.xml \
//     -cp 'runtime/cli/target/*' runtime/examples/Assistant.java /tmp/assistant 7070
import dev.mesh.Mesh;
import dev.mesh.task.steps.Vote;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Steps;
import dev.mesh.workflow.StepsWithId;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

public class Assistant {
  public enum Tool { READ_LOG, ASK_COLLEAGUE, ROLL_BACK, NONE }

  /** What the model says, and the tool that it calls. */
  public record Turn(String text, Tool tool) {}

  static final Kind<String, String> ASSISTANT =
      Kind.workflow("assistant", String.class, String.class);

  /** Has no handler: MCP agents take these tasks with task_claim. */
  static final Kind<String, String> COLLEAGUE = Kind.job("agent", String.class, String.class);

  static final List<String> ON_CALL = List.of("ada", "bob", "eve");

  static String assist(String question, Steps steps) throws Exception {
    List<String> context = new ArrayList<>(List.of(question));
    for (int number = 1; ; number++) {
      StepsWithId round = steps.withId(number);
      // If the peer dies in this step, another runs it again, and readers drop the words so far.
      Turn turn = round.step("think", Turn.class, () -> model(context, steps.emitter()));
      switch (turn.tool()) {
        case READ_LOG -> context.add(round.step("read-log", String.class, Assistant::readLog));
        case ASK_COLLEAGUE -> context.add(round.run(COLLEAGUE.task(turn.text())));
        case ROLL_BACK -> context.add(rollBack(turn.text(), round, steps));
        case NONE -> {
          return turn.text();
        }
      }
    }
  }

  /** Returns 2 MB, which the mesh stores beside the history. */
  static String readLog() {
    return "GET /checkout 503 v2\n".repeat(100_000);
  }

  static String rollBack(String reason, StepsWithId round, Steps steps) throws Exception {
    if (!round.vote("approval", Vote.of(reason, 2, ON_CALL, Duration.ofDays(1))).isApproved()) {
      return "not approved";
    }
    round.step("roll-back", () -> deploy(steps.idempotencyKey(), "v1"));
    return "done";
  }

  /** Stands in for a deployment service, which would ignore a key that it has seen before. */
  static void deploy(String key, String version) {
    System.out.println("deploying " + version + " with key " + key);
  }

  /** Stands in for a language model, which streams its answer word by word. */
  static Turn model(List<String> context, Consumer<String> onWord) throws InterruptedException {
    String last = context.get(context.size() - 1);
    Turn turn =
        switch (context.size()) {
          case 1 -> new Turn("Let me read the log.", Tool.READ_LOG);
          case 2 ->
              new Turn("Why have " + last.lines().count() + " requests failed?", Tool.ASK_COLLEAGUE);
          case 3 -> new Turn("My colleague says: " + last + " May I roll back?", Tool.ROLL_BACK);
          default -> new Turn("The rollback is " + last + ".", Tool.NONE);
        };
    for (String word : (turn.text() + "\n").split("(?<= )")) {
      onWord.accept(word);
      Thread.sleep(Long.getLong("millisPerWord", 200));
    }
    return turn;
  }

  /** Takes a data folder and an HTTP port, and runs until Ctrl-C. */
  public static void main(String[] args) {
    Mesh mesh = Mesh.builder(Path.of(args[0])).httpPort(Integer.parseInt(args[1])).start();
    mesh.workflows().handle(ASSISTANT, Assistant::assist);
  }
}
