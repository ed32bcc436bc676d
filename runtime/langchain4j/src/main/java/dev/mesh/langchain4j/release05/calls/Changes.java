package dev.mesh.langchain4j.release05.calls;

import java.util.List;
import java.util.Map;

/**
 * The changes of one step, as its result stores them.
 *
 * @param paths the objects that have changed
 * @param variables the {@code ThreadLocal}s that have got another value
 * @param isWhole false if the budget of the snapshot has ended
 * @param isAlone false if handler code ran beside the step, and may have changed the holders
 */
public record Changes(
    String process,
    List<Parameter> set,
    List<String> removed,
    List<String> paths,
    Map<String, Edit> memories,
    List<String> variables,
    boolean isWhole,
    boolean isAlone) {
  /** A parameter that a step has set. Its text is empty unless its type has a parser. */
  public record Parameter(String name, String type, String text) {}

  /**
   * The change of a memory by a step.
   *
   * @param added the new messages as JSON
   * @param size the number of messages afterwards, without the system message
   */
  public record Edit(boolean clears, String added, int size) {}
}
