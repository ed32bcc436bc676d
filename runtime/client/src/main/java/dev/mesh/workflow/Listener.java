package dev.mesh.workflow;

/**
 * Handler code that gets the signals or requests of one name, while the handler waits.
 *
 * <pre>{@code
 * Signal<String> add = Signal.of("add", String.class);
 * Kind<Void, String> cart = Kind.workflow("cart", Void.class, String.class);
 * mesh.workflows().handle(cart, (none, steps) -> {
 *   List<String> items = new java.util.ArrayList<>();
 *   steps.listen(add, items::add);
 *   steps.until(() -> items.size() == 3, Duration.ofDays(1));
 *   return String.join(", ", items);
 * });
 * }</pre>
 *
 * <p>Listeners run one at a time on the handler's thread, in the order of their signals. One can
 * run while a step works, so give that step a copy of what listeners change. Later runs replay them
 * at the same places. A listener may make any call except {@code until}, {@code unwind} and {@code
 * continueAsNew}.
 */
@FunctionalInterface
public interface Listener<T> {
  /** An open listener. It belongs to one run of its handler. */
  interface Handle extends AutoCloseable {
    /** Leaves all further signals of the name in the mailbox. */
    @Override
    void close();
  }

  /** Acts on one signal. An exception is the failure of the handler, which cannot catch it. */
  void hear(T value) throws Exception;
}
