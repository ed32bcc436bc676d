package dev.mesh.protocols.pbft.epoch;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.Pbft;
import dev.mesh.protocols.pbft.message.PbftMessage;
import java.util.List;

/** The inputs that {@link Succession} and {@link GroupMember} share. Each returns its effects. */
public interface EpochCore {
  /** Takes messages that have passed the id's {@link Gate}, or that this core has sent itself. */
  List<EpochEffect> onMessages(Bytes id, PeerId from, List<? extends PbftMessage> messages);

  /** Notes that an {@link EpochEffect.Persist} is on disk. */
  List<EpochEffect> onPersisted(Bytes id, long number);

  /** Advances the time by one tick of {@link Pbft}. */
  List<EpochEffect> onTick();
}
