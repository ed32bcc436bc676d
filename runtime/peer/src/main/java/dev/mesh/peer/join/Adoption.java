package dev.mesh.peer.join;

import dev.mesh.persistence.store.Store;
import dev.mesh.protocols.discovery.Refusal;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides when a launched witness stores the settings of an application: where another peer would
 * give up, and again whenever the application changes them. Does nothing at other peers. Waits for
 * the disk; not thread-safe.
 */
public final class Adoption {
  private static final Logger LOG = LoggerFactory.getLogger(Adoption.class);

  /** The most applications whose terms are remembered. Further ones replace them. */
  private static final int MAX_OFFERS = 1024;

  private final JoinCheck check;
  private final Store store;
  private final Map<String, JoinTerms> offers = new HashMap<>();
  private Map<String, String> saved = Map.of();

  public Adoption(JoinCheck check, Store store) {
    this.check = check;
    this.store = store;
  }

  /** Remembers the terms behind a refusal, if this peer could accept them. */
  public void onRefused(Refusal refusal, JoinTerms theirs) {
    offers.remove(refusal.address());
    if (offers.size() >= MAX_OFFERS) {
      offers.clear();
    }
    if (check.mustAdopt(theirs)) {
      offers.put(refusal.address(), theirs);
    }
  }

  /**
   * Stores the settings that end a refusal. Returns why the actor system must be replaced now;
   * empty if no settings help.
   */
  public Optional<String> adopt(Refusal refusal) {
    Optional<JoinTerms> offer = Optional.ofNullable(offers.get(refusal.address()));
    offer.ifPresent(this::save);
    return offer.map(it ->
        "this witness takes the settings of the application '%s' at %s"
            .formatted(it.system(), it.address()));
  }

  /**
   * Follows the terms of a member of this peer's cluster. New settings take effect in the next
   * actor system. Returns why this witness must stop; empty if it may stay.
   */
  public Optional<String> follow(JoinTerms theirs) {
    boolean isHost = theirs.inApplication() && theirs.isMember() && check.isOfSameMesh(theirs);
    if (!check.isGuest() || !isHost) {
      return Optional.empty();
    }
    Optional<String> obstacle = check.findWitnessObstacle(theirs);
    if (obstacle.isEmpty() && !theirs.settings().equals(saved)) {
      save(theirs);
    }
    return obstacle;
  }

  private void save(JoinTerms theirs) {
    AdoptedSettings.of(theirs).saveTo(store);
    saved = theirs.settings();
    LOG.debug("The settings of the application at {}: {}", theirs.address(), saved);
  }
}
