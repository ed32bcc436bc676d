package dev.mesh.task;

import java.util.List;
import org.apiguardian.api.API;

/**
 * The state of a handler that is running now. Only the handler's peer has this state, in memory.
 *
 * @param stack the innermost frames of the handler's thread
 * @param output the end of the text that the handler has passed to {@link TaskContext#print}
 */
@API(status = API.Status.INTERNAL)
public record RunningHandler(List<String> stack, String output) {
  /** The value for a handler that is not running, or whose peer does not answer. */
  public static final RunningHandler NONE = new RunningHandler(List.of(), "");
}
