package dev.mesh.task.replay.flow;

import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.task.Task;
import dev.mesh.task.steps.Step;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/** The naming of an exact run: a call is its name with its id. Only {@code first} is counted. */
public final class ExactNaming implements CallNaming {

  private final Map<String, Integer> races = new HashMap<>();

  @Override
  public String entryOfStep(String first, Step<?> step, Set<String> used) {
    return first;
  }

  @Override
  public String entryOfChild(String first, Task child, Set<String> used) {
    return first;
  }

  @Override
  public String entryOfWait(String first, Set<String> used) {
    int use = EntryKind.FIRST.matches(first) ? races.merge(first, 1, Integer::sum) : 1;
    return use == 1 ? first : first + "~" + use;
  }
}
