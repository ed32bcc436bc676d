package dev.mesh.cli;

import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.ClientOptions;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.client.EventStream;
import dev.mesh.failures.Failures;
import java.io.IOException;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code mesh events}: prints the events that a peer has recorded. */
@Command(
    name = "events",
    description =
        "Print the latest events that the peer has recorded: suspected and failed peers, new"
            + " leaders, new primaries and replicas of pBFT, and changes in the peer's ability to write.")
final class EventsCommand implements Callable<Integer> {
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("HH:mm:ss.SSS").withZone(ZoneId.systemDefault());

  @Mixin private ClientOptions mesh;

  @Option(
      names = {"-f", "--follow"},
      description = "Print new events as they happen, until interrupted.")
  private boolean follow;

  @Option(
      names = "--after",
      paramLabel = "ID",
      description = "Print only events after the one with this id.")
  private Long after;

  @Override
  public Integer call() {
    EventStream stream =
        mesh.operator()
            .events(
                Optional.ofNullable(after),
                follow,
                it ->
                    mesh.print(
                        it.json(), TIME.format(it.value().time()) + "  " + it.value().text()),
                it ->
                    mesh.print(
                        it.json(), it.value().missed() + " older events are no longer kept"));
    if (follow) {
      stream.follow(mesh.console()::report);
    }
    try {
      stream.read();
      return ExitCode.DONE;
    } catch (IOException e) {
      throw new CliException(ExitCode.FAILED, "the connection broke: " + Failures.describe(e));
    }
  }
}
