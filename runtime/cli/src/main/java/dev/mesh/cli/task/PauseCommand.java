package dev.mesh.cli.task;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.cli.client.ClientOptions;
import dev.mesh.cli.client.Console;
import dev.mesh.client.Urls;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code mesh pause} and {@code mesh resume}: hold back the tasks of a kind, and release them. */
@Command(
    name = "pause",
    mixinStandardHelpOptions = true,
    description =
        "Keep the tasks of a kind waiting until mesh resume. Running tasks go on. Without KIND:"
            + " list the paused kinds.")
public final class PauseCommand implements Runnable {
  @Mixin private ClientOptions mesh;

  @Parameters(arity = "0..1", paramLabel = "KIND", description = "The kind of the tasks.")
  private String kind;

  @Override
  public void run() {
    print(mesh, kind == null ? mesh.client().get("/v1/kinds") : post(mesh, kind, "pause"));
  }

  private static JsonNode post(ClientOptions mesh, String kind, String what) {
    return mesh.client()
        .post("/v1/kinds/" + Urls.encode(kind) + "/" + what, Console.MAPPER.createObjectNode());
  }

  private static void print(ClientOptions mesh, JsonNode answer) {
    List<String> kinds = new ArrayList<>();
    answer.path("paused").forEach(kind -> kinds.add(kind.asText()));
    mesh.print(
        answer, kinds.isEmpty() ? "no kind is paused" : "paused: " + String.join(", ", kinds));
  }

  /** {@code mesh resume}. */
  @Command(
      name = "resume",
      mixinStandardHelpOptions = true,
      description = "Let the tasks of a paused kind run again.")
  public static final class Resume implements Runnable {
    @Mixin private ClientOptions mesh;

    @Parameters(paramLabel = "KIND", description = "The kind of the tasks.")
    private String kind;

    @Override
    public void run() {
      print(mesh, post(mesh, kind, "resume"));
    }
  }
}
