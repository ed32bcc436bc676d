package dev.mesh.task;

import dev.mesh.wire.Wire;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * A page of keys, see {@link Tasks#keys}. Immutable. Later releases may add components.
 *
 * @param after the cursor of the next page; empty on the last page. A page by size with a prefix
 *     may be short or empty although it is not the last
 * @param counting whether states from release 0.4 may be missing, shortly after an upgrade
 */
public record KeyPage(List<Entry> keys, Optional<String> after, @Wire.Sparse boolean counting) {

  public KeyPage {
    keys = List.copyOf(keys);
  }

  /**
   * A key without its state. {@link KeyStatus} explains the fields that both have. Later releases
   * may add components.
   *
   * @param stateVersion changes whenever the state is written, also with the same value; 0 if there
   *     is no state. {@link Tasks#deleteKeyState} needs it
   */
  public record Entry(
      String key,
      int stateBytes,
      long stateVersion,
      Optional<String> head,
      boolean blocked,
      long waiting,
      Optional<Instant> expires) {}
}
