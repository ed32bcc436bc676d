package dev.mesh.protocols.tasks.desk;

import dev.mesh.protocols.tasks.WorkerReport.Result;
import dev.mesh.protocols.tasks.data.Tags;
import dev.mesh.protocols.tasks.ledger.Continuation;
import dev.mesh.protocols.tasks.ledger.LedgerBounds;
import dev.mesh.protocols.tasks.ledger.StepCommand;
import dev.mesh.protocols.tasks.ledger.Steps;
import dev.mesh.protocols.tasks.ledger.Steps.Step;
import dev.mesh.protocols.tasks.state.TaskRow;
import java.util.List;
import java.util.Optional;

/** Checks the references and the tags in the report of a run. */
final class ValueChecks {
  private ValueChecks() {}

  private static int largeBytes(StepCommand command) {
    return command instanceof StepCommand.Store it && !it.isReply()
        ? new Step(it.name(), 0, it.value()).largeBytes()
        : 0;
  }

  /**
   * Returns why a report cannot be stored: it refers to a large value that the ledger does not
   * have.
   */
  static Optional<String> missingValue(Result result, Steps history, Uploads uploads) {
    for (StepCommand command : result.commands()) {
      Optional<String> why = Optional.empty();
      if (command instanceof StepCommand.StartChild it) {
        why = uploads.refusal(it.content().payload());
      } else if (largeBytes(command) > 0) {
        why = uploads.refusal(((StepCommand.Store) command).value());
      }
      if (why.isPresent() && !history.has(command.entry())) {
        return why;
      }
    }
    return switch (result.outcome()) {
      case SUCCESS -> uploads.refusal(result.output());
      case CONTINUED -> uploads.refusal(Continuation.fromBytes(result.output()).payload());
      default -> Optional.empty();
    };
  }

  /**
   * Returns why a task must fail for its new commands: it would have too many tags or large values.
   */
  static Optional<String> excess(TaskRow task, List<StepCommand> commands, LedgerBounds bounds) {
    Tags tags = task.spec().tags();
    long bytes = task.record().steps().largeBytes();
    for (StepCommand command : commands) {
      int more = largeBytes(command);
      bytes += more;
      if (more > 0 && bytes > bounds.largeBytes()) {
        return Optional.of(
            "the history is full at '%s': its large values would have %s bytes, more than %s; continue the task as new in time"
                .formatted(command.name(), bytes, bounds.largeBytes()));
      } else if (command instanceof StepCommand.Store it && it.isTag()) {
        tags = it.addTo(tags);
        Optional<String> why = Tags.refusal(tags.all());
        if (why.isPresent()) {
          return why;
        }
      }
    }
    return Optional.empty();
  }
}
