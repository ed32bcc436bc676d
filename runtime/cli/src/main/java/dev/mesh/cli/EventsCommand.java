package dev.mesh.cli;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.ClientOptions;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.client.EventStream;
import dev.mesh.persistence.Failures;
import java.io.IOException;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code mesh events}: prints the events that a peer has recorded. */
@Command(
    name = "events",
    mixinStandardHelpOptions = true,
    description =
        "Print the latest events that the peer has recorded: suspected and failed peers, new"
            + " leaders, and changes in the peer's ability to write.")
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
    String path = "/v1/events?follow=" + follow + (after == null ? "" : "&after=" + after);
    EventStream stream = new EventStream(mesh.client(), path, this::print);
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

  private void print(String event, ObjectNode data) {
    if (event.equals("missed")) {
      mesh.print(
          data, "%s older events are no longer kept".formatted(data.path("missed").asText()));
    } else {
      String time = mesh.json() ? "" : TIME.format(Instant.parse(data.path("time").asText()));
      mesh.print(data, time + "  " + data.path("text").asText());
    }
  }
}
