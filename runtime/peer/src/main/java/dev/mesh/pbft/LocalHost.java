package dev.mesh.pbft;

import dev.mesh.pbft.link.Ed25519;
import dev.mesh.pbft.link.OwnKeys;
import dev.mesh.pbft.link.SigningKey;
import dev.mesh.pbft.link.TrustList;
import dev.mesh.persistence.store.Store;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.DiskRecord;
import dev.mesh.protocols.pbft.epoch.Host;
import dev.mesh.protocols.pbft.epoch.Roster;
import dev.mesh.protocols.pbft.message.Signatures;
import java.security.SecureRandom;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;

/** Gives the cores this participant's keys and disk. Thread-safe. */
final class LocalHost implements Host {
  /** The most rosters whose decoded keys are cached. A faulty replica can offer any number. */
  private static final int MAX_CACHED = 8;

  final Store store;
  final OwnKeys ownKeys;
  private final PeerId self;
  private final Map<Roster, Ed25519> cached = new ConcurrentHashMap<>();

  LocalHost(PeerId self, Store store) {
    this.self = self;
    this.store = store;
    this.ownKeys = new OwnKeys(store);
  }

  @Override
  public PeerId self() {
    return self;
  }

  @Override
  public Ed25519 publicKeys(Roster roster) {
    if (cached.size() > MAX_CACHED) {
      cached.clear();
    }
    return cached.computeIfAbsent(roster, it -> new Ed25519(TrustList.of(it)));
  }

  @Override
  public Optional<Signatures> signatures(Roster roster) {
    return keyIn(roster).map(key -> publicKeys(roster).signingAs(self, key));
  }

  /** Returns the key that a roster has for this participant, if this participant holds that key. */
  Optional<SigningKey> keyIn(Roster roster) {
    return roster.keyOf(self).flatMap(ownKeys::find);
  }

  @Override
  public OptionalLong lostDiskNonce(Roster roster) {
    return keyIn(roster).filter(key -> key.wasMadeWith(store)).isPresent()
        ? OptionalLong.empty()
        : OptionalLong.of(new SecureRandom().nextLong());
  }

  @Override
  public List<DiskRecord> read(Bytes id) {
    return new ReplicaDisk(store, id).read();
  }
}
