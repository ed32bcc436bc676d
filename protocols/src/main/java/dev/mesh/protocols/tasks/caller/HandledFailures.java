package dev.mesh.protocols.tasks.caller;

import dev.mesh.protocols.tasks.history.EntryKind;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Finds the failed tasks that a retry of many must leave out: a child whose parent has gone on from
 * its failure, and the descendants of such a child. Their work may have been done in another way.
 */
public final class HandledFailures {
  /** A clean-up and a notification are wanted whatever the parent of their task has done. */
  private static final Pattern OF_THE_MESH = Pattern.compile(":(cleanup|notify)(\\.\\d+)?$");

  private HandledFailures() {}

  /**
   * Returns the tasks to look at for a failed task: the task and its ancestors, as far as each can
   * be a child. The failure is handled if any of them {@link #isMarked}.
   */
  public static List<String> witnessesOf(String id) {
    List<String> ids = new ArrayList<>();
    for (String next = id; mayBeChild(next); next = next.substring(0, next.lastIndexOf(':'))) {
      ids.add(next);
    }
    return ids;
  }

  private static boolean mayBeChild(String id) {
    return id.indexOf(':') > 0 && !OF_THE_MESH.matcher(id).find();
  }

  /** Returns whether the shown steps of a failed task say that its parent has gone on. */
  public static boolean isMarked(List<String> stepNames) {
    return stepNames.contains(EntryKind.HANDLED.entry());
  }
}
