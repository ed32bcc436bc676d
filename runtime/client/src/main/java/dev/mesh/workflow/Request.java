package dev.mesh.workflow;

import com.fasterxml.jackson.core.type.TypeReference;
import java.util.Map;
import java.util.Objects;

/**
 * A signal that gets a reply: its name and both types, for the caller and the handler.
 *
 * <pre>{@code
 * Request<String, Integer> count = Request.of("count", String.class, Integer.class);
 * Kind<Void, Void> counter = Kind.workflow("counter", Void.class, Void.class);
 * mesh.workflows().handle(counter, (none, steps) -> {
 *   var asked = steps.request(count);
 *   asked.reply(asked.value().length());
 *   return null;
 * });
 * int three = mesh.workflows().start(counter.task(null)).request(count, "Ada");
 * }</pre>
 */
public final class Request<Q, A> {
  /** A request that a handler has taken. It belongs to one run of that handler. */
  public interface Taken<Q, A> {
    Q value();

    /**
     * Sends the one reply, of at most 256 KiB. Call this between steps, and before {@code
     * continueAsNew}.
     */
    void reply(A answer);

    /** Returns the headers of the request's sender. */
    default Map<String, String> headers() {
      return Map.of();
    }

    /**
     * Refuses the request in place of a reply, and lets the handler go on. The caller gets the
     * reason. Only exact kinds accept this call.
     */
    default void reject(String reason) {
      throw new UnsupportedOperationException(getClass().getName() + " does not implement reject");
    }
  }

  private final Signal<Q> signal;
  private final TypeReference<A> replyType;

  private Request(Signal<Q> signal, TypeReference<A> replyType) {
    this.signal = signal;
    this.replyType = Objects.requireNonNull(replyType);
  }

  /** Returns a request, whose name follows the rules of a {@link Signal}. */
  public static <Q, A> Request<Q, A> of(String name, Class<Q> value, Class<A> reply) {
    return new Request<>(Signal.of(name, value), Values.<A>referenceTo(reply));
  }

  /** Returns a request with generic types, such as a list of records. */
  public static <Q, A> Request<Q, A> of(
      String name, TypeReference<Q> value, TypeReference<A> reply) {
    return new Request<>(Signal.of(name, value), reply);
  }

  /**
   * Returns the signal that carries the request, for example for {@link Workflows#signalOrStart}.
   */
  public Signal<Q> signal() {
    return signal;
  }

  public TypeReference<A> replyType() {
    return replyType;
  }

  @Override
  public String toString() {
    return signal.name();
  }
}
