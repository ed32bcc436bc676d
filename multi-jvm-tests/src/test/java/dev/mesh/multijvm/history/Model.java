package dev.mesh.multijvm.history;

import java.util.List;
import java.util.Optional;

/**
 * The sequential specification of one key: how a single copy answers one operation at a time.
 *
 * <p>The checker lets an operation with an unknown outcome take effect only directly before another
 * operation that would otherwise be impossible. This requires a property of the model. Let {@code
 * u} have an unknown outcome, and let {@code k} be possible both with and without {@code u} before
 * it. Then every continuation after {@code u, k} must also be possible after {@code k} alone or
 * after {@code k, u}. This holds if each operation returns the state, replaces it, or does not
 * change it.
 *
 * @param <S> the type of a state, immutable and with {@code equals} and {@code hashCode}
 */
public interface Model<S> {

  /** Returns the state of a new key. */
  S initial();

  /**
   * Returns the state after an operation.
   *
   * @return the new state, or empty if the operation's answer is impossible in this state. For an
   *     unknown outcome, empty if the operation would not change the state
   */
  Optional<S> step(S state, Operation operation);

  /**
   * Returns the value that reads return in a state, if that value is never written twice. The
   * checker does not replace such a value while remaining operations must still read it, which
   * saves many configurations.
   */
  default Optional<String> visible(S state) {
    return Optional.empty();
  }

  /** Returns the value that an operation has read. */
  default Optional<String> seenBy(Operation operation) {
    return Optional.empty();
  }

  /**
   * Returns an equivalent history in which more calls with unknown outcomes are equal, for example
   * because their values were never read. The checker treats equal calls as interchangeable, which
   * saves many configurations.
   *
   * @param history the operations on one key
   */
  default List<Operation> simplified(List<Operation> history) {
    return history;
  }
}
