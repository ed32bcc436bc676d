package dev.mesh.task.replay.flow;

import dev.mesh.protocols.tasks.history.CallName;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.task.BuiltInKinds;
import dev.mesh.task.Task;
import dev.mesh.task.steps.Step;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * The naming of an exact run: a call is its name with its id. Only {@code first} and {@code winner}
 * are counted, because they have no effect.
 */
public final class ExactNaming implements CallNaming {

  private static final String WINNER = EntryKind.CHILD.entry(BuiltInKinds.WINNER);

  private final Map<String, Integer> uses = new HashMap<>();

  @Override
  public String entryOfStep(String first, Step<?> step, Set<String> used) {
    return first;
  }

  @Override
  public String entryOfChild(String first, Task child, Set<String> used) {
    return first.equals(WINNER) ? counted(first) : first;
  }

  @Override
  public String entryOfWait(String first, Set<String> used) {
    return EntryKind.FIRST.matches(first) ? counted(first) : first;
  }

  private String counted(String first) {
    int use = uses.merge(first, 1, Integer::sum);
    return use == 1 ? first : first + CallName.MARK + use;
  }
}
