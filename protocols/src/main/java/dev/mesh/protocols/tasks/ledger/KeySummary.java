package dev.mesh.protocols.tasks.ledger;

import java.util.Optional;

/**
 * A key in a list. {@link KeyView} explains the fields that both have.
 *
 * @param version changes whenever the state is written; 0 without a state
 */
public record KeySummary(
    String key,
    int stateBytes,
    long version,
    Optional<String> head,
    boolean isBlocked,
    long waiting,
    long expiresAt) {

  public KeyPlace place(boolean isBySize) {
    return new KeyPlace(isBySize ? stateBytes : 0, key);
  }
}
