package dev.mesh.task.replay.flow;

import dev.mesh.protocols.tasks.history.CallName;

/**
 * The id of a call in a loop, or the lack of one.
 *
 * @param suffix the text that follows the call's name in entries, like {@code ~ada_40x.org}
 */
public record CallId(String suffix) {

  public static final CallId NONE = new CallId("");

  /** Stands for the name in an error, because the handler gives the id before the name. */
  private static final String CALL = "withId";

  /**
   * Encodes an id.
   *
   * @throws IllegalArgumentException for null, and for a text that has no UTF-8 form
   */
  public static CallId of(String id) {
    return new CallId(CallName.of(CALL, id).substring(CALL.length()));
  }
}
