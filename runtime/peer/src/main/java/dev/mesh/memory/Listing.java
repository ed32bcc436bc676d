package dev.mesh.memory;

import dev.mesh.memory.MemoryException.Code;
import java.util.List;

/**
 * A page of entries, ordered by the bytes of their keys.
 *
 * @param more whether another page follows: ask for the entries after the last key
 */
public record Listing(List<Keyed> entries, boolean more) {
  public Listing {
    entries = List.copyOf(entries);
  }

  /** A key and its value. */
  public record Keyed(String key, KeyValue entry) {}

  /**
   * A request for a page.
   *
   * @param prefix only keys with this prefix; empty for all
   * @param after only keys after this one; empty for all
   * @param limit the maximum number of entries, 1 to {@link Memory#MAX_LIST}; a page also ends
   *     after 192 KiB
   */
  public record Query(String prefix, String after, int limit, Consistency consistency) {
    public Query {
      if (limit < 1 || limit > Memory.MAX_LIST) {
        throw new MemoryException(
            Code.INVALID, "limit " + limit + " is not in 1 to " + Memory.MAX_LIST);
      }
    }

    /** Returns a request for the first page of the keys with a prefix. */
    public static Query of(String prefix) {
      return new Query(prefix, "", Memory.MAX_LIST, Consistency.LINEARIZABLE);
    }
  }
}
