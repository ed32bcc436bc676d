package dev.mesh.replicated;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import io.netty.channel.EventLoopGroup;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * The earlier name of an application's replicated state machine.
 *
 * @deprecated use {@code dev.mesh.statemachine.Replicated}
 */
@Deprecated
public interface Replicated {
  String name();

  /**
   * Returns the number of the Raft group, as {@code mesh status} shows it.
   *
   * @throws UnsupportedOperationException for a pBFT group, which has no number
   * @deprecated use {@link #name}
   */
  @Deprecated
  default GroupId group() {
    throw new UnsupportedOperationException(
        "'%s' is not a Raft group, and has no number; use its name".formatted(name()));
  }

  CompletionStage<Bytes> propose(Bytes command);

  CompletionStage<Bytes> read(Bytes query);

  CompletionStage<Bytes> readStale(Bytes query);

  boolean isLeader();

  Optional<PeerId> leader();

  EventLoopGroup loop();
}
