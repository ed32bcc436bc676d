package dev.mesh.persistence.migration;

import dev.mesh.persistence.store.Batch;
import dev.mesh.persistence.store.Keyspace;
import dev.mesh.persistence.store.StoreReader;
import dev.mesh.protocols.Bytes;

/**
 * One pass over the rows with keys in {@code [from, to)}, in the order of the keys. The changes for
 * each row are stored exactly once, however often the process is killed.
 *
 * @param purpose what the pass does, for the log, such as "one row for each ended task"
 */
public record Rewrite(String purpose, Keyspace keyspace, Bytes from, Bytes to, Rule rule) {
  /**
   * Turns one row into its new form. Replicas migrate on their own, so a rule reads no clock, no
   * setting and no row that the same pass changes. A rule may meet the rows that it has written
   * further on in the range; their record version tells them apart.
   */
  @FunctionalInterface
  public interface Rule {
    /**
     * Adds the changes for a row to {@code changes}; adds nothing if the row stays as it is.
     *
     * @param record the row's value in the form of {@link dev.mesh.persistence.store.Records}
     */
    void apply(StoreReader store, byte[] key, byte[] record, Batch changes);
  }
}
