package dev.mesh.protocols.tasks.books;

import dev.mesh.protocols.tasks.data.Tags;
import dev.mesh.protocols.tasks.history.Continuation;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.messages.WorkerReport.Result;
import dev.mesh.protocols.tasks.table.TaskRow;
import java.util.List;
import java.util.Optional;

/** Checks the references and the tags in the report of a run. */
public final class ValueChecks {
  private ValueChecks() {}

  private static int largeBytes(StepCommand command) {
    return command instanceof StepCommand.Store it && !it.isReply()
        ? new HistoryEntry(it.name(), 0, it.value()).largeBytes()
        : 0;
  }

  /**
   * Returns why a report cannot be stored: it refers to a large value that the ledger does not
   * have.
   */
  public static Optional<String> missingValue(
      Result result, History history, ValueReferences references) {
    for (StepCommand command : result.commands()) {
      Optional<String> why = Optional.empty();
      if (command instanceof StepCommand.StartChild it) {
        why = references.refusal(it.content().payload());
      } else if (largeBytes(command) > 0) {
        why = references.refusal(((StepCommand.Store) command).value());
      }
      if (why.isPresent() && !history.has(command.entry())) {
        return why;
      }
    }
    return switch (result.outcome()) {
      case SUCCESS -> references.refusal(result.output());
      case CONTINUED -> references.refusal(Continuation.fromBytes(result.output()).payload());
      default -> Optional.empty();
    };
  }

  /**
   * Returns why a task must fail for its new commands: it would have too many tags or large values.
   */
  public static Optional<String> excess(
      TaskRow task, List<StepCommand> commands, LedgerBounds bounds) {
    Tags tags = task.spec().tags();
    long bytes = task.record().history().largeBytes();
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
