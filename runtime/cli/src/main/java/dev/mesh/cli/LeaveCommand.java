package dev.mesh.cli;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.cli.client.ClientOptions;
import dev.mesh.cli.client.Console;
import dev.mesh.cli.client.DurationConverter;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.client.Pause;
import dev.mesh.client.ClientException;
import dev.mesh.client.MeshClient;
import dev.mesh.client.Urls;
import java.time.Duration;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mesh leave}: takes a peer out of the mesh for good. */
@Command(
    name = "leave",
    mixinStandardHelpOptions = true,
    description = {
      "Take a peer out of the mesh for good. Its replicas are copied to other peers, then the peer"
          + " stops.",
      "To stop a peer only for a while, use Ctrl-C or a TERM signal instead."
    })
final class LeaveCommand implements Callable<Integer> {
  private static final long POLL_MILLIS = 500;

  @Mixin private ClientOptions mesh;

  @Parameters(
      arity = "0..1",
      paramLabel = "PEER",
      description = "Id or name of the peer. Default: the peer that --mesh names.")
  private String peer;

  @Option(
      names = "--wait",
      paramLabel = "TIME",
      defaultValue = "10m",
      converter = DurationConverter.class,
      description =
          "How long to wait until the peer has left (10m). A time-out does not cancel the leave.")
  private Duration wait;

  @Override
  public Integer call() {
    MeshClient client = mesh.client();
    String answering = client.get("/v1/health").path("peer").asText();
    String leaving = peer == null ? answering : peer;
    JsonNode answer =
        client.post(
            "/v1/peers/" + Urls.encode(leaving) + "/leave", Console.MAPPER.createObjectNode());
    String id = answer.path("peer").asText();
    if (!mesh.json()) {
      mesh.printMessage(answer);
    }
    boolean left = awaitLeft(client, id, answering);
    mesh.print(
        ((ObjectNode) answer).put("state", left ? "left" : "leaving"),
        id + (left ? " has left the mesh" : " has not left the mesh within " + wait));
    return left ? ExitCode.DONE : ExitCode.TIMED_OUT;
  }

  private boolean awaitLeft(MeshClient client, String id, String answering) {
    long start = System.nanoTime();
    while (System.nanoTime() - start < wait.toNanos()) {
      if (hasLeft(client, id, answering)) {
        return true;
      }
      Pause.millis(POLL_MILLIS);
    }
    return false;
  }

  /**
   * Returns whether the peer has left. A peer that has left also stops. So if this command was
   * talking to the leaving peer and now gets no answer from any peer, the leave counts as complete.
   */
  private static boolean hasLeft(MeshClient client, String id, String answering) {
    try {
      for (JsonNode known : client.get("/v1/peers")) {
        if (known.path("id").asText().equals(id)) {
          return known.path("status").asText().equals("left");
        }
      }
      return true;
    } catch (ClientException e) {
      return id.equals(answering) && ExitCode.of(e) == ExitCode.NO_QUORUM;
    }
  }
}
