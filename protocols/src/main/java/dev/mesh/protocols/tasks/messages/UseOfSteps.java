package dev.mesh.protocols.tasks.messages;

import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.messages.WorkerReport.Result;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/** Tells from a report whether its handler uses steps, and so needs a clean-up after a stop. */
public final class UseOfSteps {
  private static final Set<EntryKind> PLAIN_NOTES =
      EnumSet.of(
          EntryKind.CHUNK,
          EntryKind.TAG,
          EntryKind.UNTAG,
          EntryKind.POLICY,
          EntryKind.WARNINGS,
          EntryKind.STACK);

  private static final Set<EntryKind> BESIDE_PLAIN_NOTES =
      EnumSet.of(EntryKind.FAILURE, EntryKind.WORKING);

  private static final Set<EntryKind> NEUTRAL =
      EnumSet.of(EntryKind.STATE, EntryKind.FIX, EntryKind.DECIDED, EntryKind.TRY);

  private UseOfSteps() {}

  public static boolean isShownBy(Result result) {
    return result.outcome() == Outcome.SUSPENDED
        || result.outcome() == Outcome.CONTINUED
        || showsSteps(result.commands());
  }

  /** Returns whether commands are those of a handler without steps, which may note its types. */
  public static boolean isDeniedBy(List<StepCommand> commands) {
    return !commands.isEmpty()
        && !showsSteps(commands.stream().filter(it -> it.kind() != EntryKind.TYPES).toList());
  }

  /**
   * A handler without steps, too, may publish its state, emit chunks, set tags, and note its
   * policy, its warnings and its failure.
   */
  private static boolean showsSteps(List<StepCommand> commands) {
    boolean hasPlain = false;
    boolean needsPlain = false;
    for (StepCommand command : commands) {
      EntryKind kind = command.kind();
      if (PLAIN_NOTES.contains(kind)) {
        hasPlain = true;
      } else if (BESIDE_PLAIN_NOTES.contains(kind)) {
        needsPlain = true;
      } else if (!NEUTRAL.contains(kind)) {
        return true;
      }
    }
    return needsPlain && !hasPlain;
  }
}
