package dev.mesh.protocols.pbft.epoch;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.DiskRecord;
import dev.mesh.protocols.pbft.OrderedService;
import dev.mesh.protocols.pbft.Pbft;
import dev.mesh.protocols.pbft.PbftEffect;
import dev.mesh.protocols.pbft.StableCheckpoint;
import dev.mesh.protocols.pbft.message.PbftMessage;
import dev.mesh.protocols.pbft.message.ReplicaSet;
import dev.mesh.protocols.pbft.message.Signatures;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** The {@link Pbft} replica of one group in one epoch. Its effects get the group's id. */
final class EpochReplica {
  final Bytes id;
  final Signatures keys;
  final Pbft pbft;
  private final GroupContext context;
  private long firstStableWrite = Long.MAX_VALUE;
  private long persisted;

  private EpochReplica(GroupContext context, Epoch epoch, Signatures keys, OrderedService service) {
    ReplicaSet group = epoch.replicaSet(context.name);
    this.context = context;
    this.id = group.groupId();
    this.keys = keys;
    this.pbft =
        epoch.groups().contains(context.name)
            ? Pbft.successor(group, context.limits, keys, service)
            : new Pbft(group, context.limits, keys, service);
  }

  /** Starts from the disk. Returns empty if this participant is no replica, or has retired. */
  static Optional<EpochReplica> start(
      GroupContext context, Chain chain, Epoch epoch, OrderedService service) {
    Optional<Signatures> keys = context.replicaKeys(epoch.roster());
    List<DiskRecord> disk = context.read(epoch);
    if (keys.isEmpty() || disk.contains(DiskRecord.TOMBSTONE)) {
      return Optional.empty();
    }
    EpochReplica replica = new EpochReplica(context, epoch, keys.get(), service);
    replica.carryOut(replica.pbft.start(disk, replica.lostDiskNonce(chain, epoch)));
    return Optional.of(replica);
  }

  /**
   * Applies the rule for a lost disk: one recovery counts for all later epochs. A replica recovers
   * only in a group that still executes batches, so no later epoch had begun before the loss.
   */
  private OptionalLong lostDiskNonce(Chain chain, Epoch epoch) {
    OptionalLong nonce = context.host.lostDiskNonce(epoch.roster());
    boolean hasRecovered =
        nonce.isPresent()
            && chain.before(epoch).stream()
                .anyMatch(it -> has(context.read(it), DiskRecord.Kind.RECOVERED));
    return hasRecovered ? OptionalLong.empty() : nonce;
  }

  private static boolean has(List<DiskRecord> records, DiskRecord.Kind kind) {
    return records.stream().anyMatch(it -> it.kind() == kind);
  }

  void onMessages(Bytes groupId, PeerId from, List<? extends PbftMessage> messages) {
    if (groupId.equals(id)) {
      carryOut(pbft.onMessages(from, messages));
    }
  }

  void onPersisted(Bytes groupId, long number) {
    if (groupId.equals(id)) {
      persisted = Math.max(persisted, number);
      carryOut(pbft.onPersisted(number));
    }
  }

  void onTick() {
    carryOut(pbft.onTick());
  }

  void inherit(long sequence, Bytes snapshot) {
    carryOut(pbft.inherit(sequence, snapshot));
  }

  /** Returns whether this replica has a stable state of its epoch, with a certificate on disk. */
  boolean isEstablished() {
    return persisted >= firstStableWrite && pbft.stableCheckpoint().isPresent();
  }

  Optional<StableCheckpoint> finalCheckpoint() {
    return pbft.stableCheckpoint().filter(it -> it.certificate().isFinal());
  }

  private void carryOut(List<PbftEffect> effects) {
    for (PbftEffect effect : effects) {
      switch (effect) {
        case PbftEffect.Send it -> context.send(id, it.to(), it.message());
        case PbftEffect.Persist it -> {
          if (it.number() < firstStableWrite && has(it.records(), DiskRecord.Kind.STABLE)) {
            firstStableWrite = it.number();
          }
          context.add(new EpochEffect.Persist(id, it.number(), it.records()));
        }
        case PbftEffect.Accuse it -> context.add(new EpochEffect.Accuse(it.proof()));
        case PbftEffect.Diverged it -> context.add(new EpochEffect.Diverged(it.sequence()));
      }
    }
  }
}
