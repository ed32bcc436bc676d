package dev.mesh.task;

import java.util.Optional;

/**
 * Selects the keys for {@link Tasks#keys}. Immutable.
 *
 * <pre>{@code
 * KeySearch carts = KeySearch.all().prefix("cart-").largestFirst().limit(10);
 * mesh.tasks().keys(carts).thenAccept(page ->
 *     page.keys().forEach(it -> System.out.println(it.key() + " " + it.stateBytes())));
 * }</pre>
 *
 * <p>An invalid value throws an {@link InvalidTaskException}.
 */
public final class KeySearch {

  private static final int DEFAULT_LIMIT = 100;

  private final String prefix;
  private final boolean isLargestFirst;
  private final int limit;
  private final Optional<String> after;

  private KeySearch(String prefix, boolean isLargestFirst, int limit, Optional<String> after) {
    this.prefix = prefix;
    this.isLargestFirst = isLargestFirst;
    this.limit = limit;
    this.after = after;
  }

  /** Selects the first 100 keys that have a state or a head, in the order of their names. */
  public static KeySearch all() {
    return new KeySearch("", false, DEFAULT_LIMIT, Optional.empty());
  }

  /** Selects only the keys that begin with this text. */
  public KeySearch prefix(String text) {
    String checked = text.isEmpty() ? text : TaskChecks.checkName("the prefix", text);
    return new KeySearch(checked, isLargestFirst, limit, after);
  }

  public String prefix() {
    return prefix;
  }

  /** Selects only the keys that have a state, and orders them by its size. */
  public KeySearch largestFirst() {
    return new KeySearch(prefix, true, limit, after);
  }

  public boolean isLargestFirst() {
    return isLargestFirst;
  }

  /** Sets the most keys in a page, 1 to {@link Tasks#MAX_LIST}. */
  public KeySearch limit(int keys) {
    TaskChecks.checkRange("limit", keys, 1, Tasks.MAX_LIST);
    return new KeySearch(prefix, isLargestFirst, keys, after);
  }

  public int limit() {
    return limit;
  }

  /** Continues after a page, whose {@link KeyPage#after} this is. */
  public KeySearch after(String cursor) {
    return new KeySearch(prefix, isLargestFirst, limit, Optional.of(cursor));
  }

  public Optional<String> after() {
    return after;
  }
}
