package dev.mesh.cli;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.cli.client.ClientOptions;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.client.Pause;
import dev.mesh.client.ClientException;
import dev.mesh.client.Reply;
import dev.mesh.client.operator.Done;
import dev.mesh.client.operator.PeerInfo;
import dev.mesh.client.operator.RemoteOperator;
import java.time.Duration;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mesh leave}: takes a peer out of the mesh for good. */
@Command(
    name = "leave",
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
      description =
          "How long to wait until the peer has left (10m). A time-out does not cancel the leave.")
  private Duration wait;

  @Override
  public Integer call() {
    RemoteOperator client = mesh.operator();
    String answering = client.health().value().peer();
    Reply<Done.PeerChange> answer = client.leave(peer == null ? answering : peer);
    String id = answer.value().peer();
    if (!mesh.json()) {
      mesh.print(answer);
    }
    boolean left = Pause.until(wait, POLL_MILLIS, () -> hasLeft(client, id, answering));
    mesh.print(
        ((ObjectNode) answer.json()).put("state", left ? "left" : "leaving"),
        id + (left ? " has left the mesh" : " has not left the mesh within " + wait));
    return left ? ExitCode.DONE : ExitCode.TIMED_OUT;
  }

  /**
   * Returns whether the peer has left. A peer that has left also stops. So if this command was
   * talking to the leaving peer and now gets no answer from any peer, the leave counts as complete.
   */
  private static boolean hasLeft(RemoteOperator client, String id, String answering) {
    try {
      return client.peers().stream()
          .map(Reply::value)
          .noneMatch(it -> it.id().equals(id) && !it.status().equals(PeerInfo.LEFT));
    } catch (ClientException e) {
      return id.equals(answering) && ExitCode.of(e) == ExitCode.NO_QUORUM;
    }
  }
}
