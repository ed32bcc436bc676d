package dev.mesh.protocols.pbft;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.message.Equivocation;
import dev.mesh.protocols.pbft.message.PbftMessage;
import java.util.List;

/** The work that a replica asks of its host. */
public sealed interface PbftEffect {
  /** Sends a message, which may be lost. */
  record Send(List<PeerId> to, PbftMessage message) implements PbftEffect {}

  /**
   * Writes records atomically and after all earlier ones, syncs, and then calls {@link
   * Pbft#onPersisted}.
   */
  record Persist(long number, List<DiskRecord> records) implements PbftEffect {}

  /** Keeps a proof that a replica is faulty. Emitted at most once for each replica. */
  record Accuse(Equivocation proof) implements PbftEffect {}

  /**
   * Tells the operator that f + 1 replicas, and so at least one correct replica, have another state
   * than this replica at a checkpoint. Emitted at most once for each checkpoint.
   */
  record Diverged(long sequence) implements PbftEffect {}
}
