package dev.mesh.protocols.tasks.messages;

import dev.mesh.protocols.tasks.forms.Code;
import dev.mesh.protocols.tasks.ledger.KeyPlace;
import java.util.Optional;

/** A call that reads keys, or that frees or deletes one. */
public sealed interface KeyCall extends Call {
  /** Asks for the state and the queue of a key. This call and the next two need level 2. */
  @Code(34)
  record GetKey(long number, String key) implements KeyCall, Read {}

  /** Lets the key of a failed task go on without that task. */
  @Code(35)
  record Skip(long number, String id) implements KeyCall, SealedChange {}

  /** Asks for the blocked keys and the largest tenants. */
  @Code(36)
  record GetBacklogs(long number) implements KeyCall, Read {}

  /** Asks the same for the keys and tenants that begin with a prefix. It needs level 4. */
  @Code(94)
  record GetBacklogsOf(long number, String prefix) implements KeyCall, Read {
    /** The most blocked keys that the answer counts. */
    public static final int MAX_COUNTED = 10_000;
  }

  /** Asks for the space of the keys. This call and the next three need level 3. */
  @Code(60)
  record GetKeySpace(long number) implements KeyCall, Read {}

  /**
   * Lists the keys that begin with a prefix, and have a state or a head.
   *
   * @param isBySize whether to list only keys with states, largest first, in place of all by name
   * @param limit at least 1
   */
  @Code(61)
  record ListKeys(long number, String prefix, boolean isBySize, Optional<KeyPlace> after, int limit)
      implements KeyCall, Read {}

  /**
   * Lists the tasks of a key in the order in which they get the key.
   *
   * @param from 0 to begin with the head, or {@link Answer.Queue#next}
   * @param limit the most tasks behind the head, at least 1
   */
  @Code(62)
  record ListQueue(long number, String key, long from, int limit) implements KeyCall, Read {}

  /**
   * Deletes the state of a key that has no head, unless that state has another version. The answer
   * is {@link Answer.Taken}, also if there is no state.
   */
  @Code(63)
  record DeleteKeyState(long number, String key, long version) implements KeyCall, SealedChange {}
}
