package dev.mesh.cli.task;

import dev.mesh.cli.client.ClientOptions;
import dev.mesh.client.Reply;
import dev.mesh.task.json.Answers;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code mesh pause} and {@code mesh resume}: hold back the tasks of a kind, and release them. */
@Command(
    name = "pause",
    description =
        "Keep the tasks of a kind waiting until mesh resume. Running tasks go on. Without KIND:"
            + " list the paused kinds.")
public final class PauseCommand implements Runnable {
  @Mixin private ClientOptions mesh;

  @Parameters(arity = "0..1", paramLabel = "KIND", description = "The kind of the tasks.")
  private String kind;

  @Override
  public void run() {
    print(mesh, kind == null ? mesh.tasks().paused() : mesh.tasks().setPaused(kind, true));
  }

  private static void print(ClientOptions mesh, Reply<Answers.Paused> answer) {
    List<String> kinds = answer.value().paused();
    mesh.print(
        answer.json(),
        kinds.isEmpty() ? "no kind is paused" : "paused: " + String.join(", ", kinds));
  }

  /** {@code mesh resume}. */
  @Command(name = "resume", description = "Let the tasks of a paused kind run again.")
  public static final class Resume implements Runnable {
    @Mixin private ClientOptions mesh;

    @Parameters(paramLabel = "KIND", description = "The kind of the tasks.")
    private String kind;

    @Override
    public void run() {
      print(mesh, mesh.tasks().setPaused(kind, false));
    }
  }
}
