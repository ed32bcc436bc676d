package dev.mesh.protocols.pbft.epoch;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.DiskRecord;
import dev.mesh.protocols.pbft.message.Limits;
import dev.mesh.protocols.pbft.message.PbftMessage;
import dev.mesh.protocols.pbft.message.Signatures;
import dev.mesh.protocols.pbft.message.Verifier;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** The things that the parts of one core share: its group's name, its host and its effects. */
final class GroupContext {
  /** The number of a tombstone's write, which is the last write under its id. */
  static final long TOMBSTONE_WRITE = Long.MAX_VALUE;

  final String name;
  final Limits limits;
  final Host host;
  private List<EpochEffect> effects = new ArrayList<>();

  /** The ids with a write since the start, one for each epoch. The disk may not show it yet. */
  private final Set<Bytes> written = new HashSet<>();

  GroupContext(String name, Limits limits, Host host) {
    this.name = name;
    this.limits = limits;
    this.host = host;
  }

  void add(EpochEffect effect) {
    if (effect instanceof EpochEffect.Persist it) {
      written.add(it.id());
    }
    effects.add(effect);
  }

  void send(Bytes id, List<PeerId> to, PbftMessage message) {
    add(new EpochEffect.Send(id, to, message));
  }

  List<EpochEffect> drain() {
    List<EpochEffect> all = effects;
    effects = new ArrayList<>();
    return all;
  }

  /** Returns this participant's keys, if the roster has it as a replica. */
  Optional<Signatures> replicaKeys(Roster roster) {
    return roster.replicas().contains(host.self()) ? host.signatures(roster) : Optional.empty();
  }

  Verifier verifier(Epoch epoch) {
    Verifier plain = new Verifier(epoch.replicaSet(name), limits, host.publicKeys(epoch.roster()));
    return name.equals(Epoch.CONTROL) ? plain : plain.withSealsOf(epoch.replicaSet(Epoch.CONTROL));
  }

  /**
   * Listens to the group in an epoch. Replies and reports have no signature, so the connection must
   * have the sender's key of that epoch, or of the current one.
   */
  void listen(Epoch epoch, Epoch current) {
    Verifier verifier = verifier(epoch);
    Gate gate =
        (from, key, message) -> {
          boolean isListed = epoch.roster().has(from, key) || current.roster().has(from, key);
          if (isListed) {
            verifier.check(from, message);
          }
          return isListed;
        };
    add(new EpochEffect.Listen(epoch.groupId(name), gate));
  }

  void unlisten(Epoch epoch) {
    add(new EpochEffect.Unlisten(epoch.groupId(name)));
  }

  List<DiskRecord> read(Epoch epoch) {
    return host.read(epoch.groupId(name));
  }

  void writeTombstone(Epoch epoch) {
    add(
        new EpochEffect.Persist(
            epoch.groupId(name), TOMBSTONE_WRITE, List.of(DiskRecord.TOMBSTONE)));
  }

  /** Frees the disk space of an epoch that nobody needs any more. */
  void discard(Epoch epoch) {
    List<DiskRecord> records = read(epoch);
    boolean isUsed = !records.isEmpty() || written.contains(epoch.groupId(name));
    if (isUsed && !records.contains(DiskRecord.TOMBSTONE)) {
      writeTombstone(epoch);
    }
  }
}
