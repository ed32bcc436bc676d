package dev.mesh.task.replay.flow;

import dev.mesh.protocols.tasks.history.CallName;

/**
 * The id of a call in a loop, or the lack of one.
 *
 * @param suffix the text that follows the call's name in entries, like {@code ~ada_40x.org}
 */
public record CallId(String suffix) {

  public static final CallId NONE = new CallId("");

  /**
   * Encodes an id.
   *
   * @throws IllegalArgumentException for null, and for a text that has no UTF-8 form
   */
  public static CallId of(String id) {
    if (id == null) {
      throw new IllegalArgumentException(
          "the id of a call is null; give withId a text, a number or a UUID");
    }
    return new CallId(CallName.of("", id));
  }
}
