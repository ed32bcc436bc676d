package dev.mesh.protocols.pbft.epoch;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.Pbft;
import dev.mesh.protocols.pbft.message.Notice;
import dev.mesh.protocols.pbft.message.PublicKeys;
import java.util.Collections;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Finds out whether the replicas of an approved list can take over, because a decided change cannot
 * be undone. Each new replica key must have signed recently, and 2f + 1 of the new list in all.
 */
final class Readiness {
  private static final int VALID_TICKS = Pbft.TIMEOUT_TICKS;

  private final Roster before;
  private final Change change;
  private final Bytes statement;
  private final PublicKeys keys;
  private final Map<PeerId, Integer> ageTicks = new TreeMap<>();

  Readiness(Epoch epoch, Change change, Host host) {
    this.before = epoch.roster();
    this.change = change;
    this.statement = statement(epoch, change);
    this.keys = host.publicKeys(change.roster());
  }

  /** Returns the content that a ready replica signs. */
  static Bytes statement(Epoch epoch, Change change) {
    return Epoch.derive(epoch.id(), "ready", change.toBytes());
  }

  EpochEffect offer() {
    return new EpochEffect.Send(
        Succession.NEWS,
        change.roster().replicas(),
        new Notice(Notice.Kind.OFFER, change.toBytes()));
  }

  void onReady(PeerId from, Bytes signature) {
    if (change.roster().replicas().contains(from) && keys.isValid(from, statement, signature)) {
      ageTicks.put(from, 0);
    }
  }

  void onTick() {
    ageTicks.replaceAll((replica, age) -> age + 1);
    ageTicks.values().removeIf(age -> age > VALID_TICKS);
  }

  Set<PeerId> ready() {
    return Collections.unmodifiableSet(new TreeSet<>(ageTicks.keySet()));
  }

  boolean isComplete() {
    return ageTicks.size() >= change.roster().quorum()
        && change.roster().entries().stream()
            .filter(it -> it.address().isPresent() && !before.hasReplica(it.name(), it.key()))
            .allMatch(it -> ageTicks.containsKey(it.name()));
  }
}
