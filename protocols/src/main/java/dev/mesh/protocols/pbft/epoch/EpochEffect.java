package dev.mesh.protocols.pbft.epoch;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.DiskRecord;
import dev.mesh.protocols.pbft.PbftEffect;
import dev.mesh.protocols.pbft.message.Equivocation;
import dev.mesh.protocols.pbft.message.PbftMessage;
import java.util.List;

/** The work that an {@link EpochCore} asks of its host. */
public sealed interface EpochEffect {
  /** Sends a message, which may be lost. The receivers may include the sender. */
  record Send(Bytes id, List<PeerId> to, PbftMessage message) implements EpochEffect {}

  /**
   * Writes records atomically and after all earlier ones of the id, syncs, and then calls {@link
   * EpochCore#onPersisted}.
   */
  record Persist(Bytes id, long number, List<DiskRecord> records) implements EpochEffect {}

  /** Passes the messages of an id through this gate to the core. Replaces any earlier gate. */
  record Listen(Bytes id, Gate gate) implements EpochEffect {}

  /** Drops the messages of an id from now on. */
  record Unlisten(Bytes id) implements EpochEffect {}

  /** See {@link PbftEffect.Accuse}. */
  record Accuse(Equivocation proof) implements EpochEffect {}

  /** See {@link PbftEffect.Diverged}. */
  record Diverged(long sequence) implements EpochEffect {}

  /** Tells the operator that the replica has stopped until it runs another build. */
  record Stopped(String reason) implements EpochEffect {}

  /** Calls {@link GroupMember#onMandate} for each group, in the order of these effects. */
  record Publish(Mandate mandate) implements EpochEffect {}

  /** Calls {@link Succession#onHandedOver}. */
  record HandedOver(String group, long epoch) implements EpochEffect {}
}
