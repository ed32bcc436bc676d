package dev.mesh.cli.task;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.ClientOptions;
import dev.mesh.cli.client.Console;
import dev.mesh.protocols.Bytes;
import dev.mesh.task.data.TaskRepair;
import java.util.Objects;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code mesh repair}: changes the history of one task, or deletes the task. */
@Command(
    name = "repair",
    synopsisSubcommandLabel = "(rerun | copy | drop-signal | redeliver | supply | delete)",
    description =
        "Repair a task. Each repair prints its plan, and asks before it changes anything.")
public final class RepairCommand implements Runnable {
  private static final String FROM =
      "The step, child, timer or taken signal that runs again first, as 'mesh history' names it. Default: the beginning.";

  @Spec private CommandSpec spec;

  @Override
  public void run() {
    throw new ParameterException(
        spec.commandLine(),
        "name an action: rerun, copy, drop-signal, redeliver, supply or delete");
  }

  @Command(
      name = "rerun",
      description = "Run a workflow again under its id. The earlier steps keep their results.")
  void rerun(
      @Mixin ClientOptions mesh,
      @Mixin RepairOptions task,
      @Option(names = "--from", paramLabel = "ENTRY", description = FROM) String from) {
    task.repair(mesh, TaskRepair.rerunFrom(optional("--from", from)));
  }

  @Command(
      name = "copy",
      description = "Run a copy of a workflow, with the results of the earlier steps.")
  void copy(
      @Mixin ClientOptions mesh,
      @Mixin RepairOptions task,
      @Option(names = "--from", paramLabel = "ENTRY", description = FROM) String from,
      @Option(
              names = "--to",
              paramLabel = "ID",
              description = "The id of the copy. Default: ID:copy.")
          String to) {
    task.repair(mesh, TaskRepair.copyFrom(optional("--from", from)).copy(optional("--to", to)));
  }

  @Command(name = "drop-signal", description = "Remove a signal that the handler has not taken.")
  void dropSignal(
      @Mixin ClientOptions mesh,
      @Mixin RepairOptions task,
      @Parameters(
              index = "1",
              paramLabel = "SIGNAL",
              description = "NAME for the first signal of that name, NAME:2 for the second.")
          String signal) {
    task.repair(mesh, TaskRepair.dropSignal(signal));
  }

  @Command(
      name = "redeliver",
      description = "Queue an unread signal again, so that the present code reads it.")
  void redeliver(
      @Mixin ClientOptions mesh,
      @Mixin RepairOptions task,
      @Parameters(
              index = "1",
              paramLabel = "SIGNAL",
              description = "The unread signal, as 'mesh task' names it.")
          String signal) {
    task.repair(mesh, TaskRepair.redeliver(signal));
  }

  @Command(
      name = "supply",
      description =
          "Store the outcome of a step or of a terminated child, so that a stuck task goes on.")
  void supply(
      @Mixin ClientOptions mesh,
      @Mixin RepairOptions task,
      @Parameters(
              index = "1",
              paramLabel = "CALL",
              description = "The step or the child, as 'mesh task' names it.")
          String call,
      @Option(
              names = "--result",
              paramLabel = "JSON",
              description = "The call's result; null if it returns nothing.")
          String result,
      @Option(names = "--text", description = "The result of a call that stores plain bytes.")
          String text,
      @Option(
              names = "--failure",
              paramLabel = "MESSAGE",
              description = "Let the call fail for good.")
          String failure) {
    if (Stream.of(result, text, failure).filter(Objects::nonNull).count() != 1) {
      throw CliException.wrongUsage(
          "a call has one outcome; give one of --result, --text and --failure");
    }
    task.repair(
        mesh,
        failure != null
            ? TaskRepair.supplyFailure(call, failure)
            : TaskRepair.supply(
                call, Bytes.utf8(text != null ? text : checkedJson(result)).toArray()));
  }

  private static String checkedJson(String result) {
    try {
      Console.MAPPER
          .readerFor(Object.class)
          .with(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
          .readValue(result);
      return result;
    } catch (JsonProcessingException e) {
      throw CliException.wrongUsage(
          "--result '%.60s' is not JSON; put a text in double quotes, like '\"paid\"'"
              .formatted(result));
    }
  }

  @Command(name = "delete", description = "Delete an ended or failed task, which frees its id.")
  void delete(@Mixin ClientOptions mesh, @Mixin RepairOptions task) {
    task.repair(mesh, TaskRepair.delete());
  }

  /** Refuses an empty value, because a script's unset variable must not run all steps again. */
  private static String optional(String option, String value) {
    if ("".equals(value)) {
      throw CliException.wrongUsage(option + " is empty; give a name, or leave the option out");
    }
    return value == null ? "" : value;
  }
}
