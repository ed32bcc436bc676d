package dev.mesh.protocols.pbft;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.pbft.message.Certificate;
import dev.mesh.protocols.pbft.message.Lane;
import dev.mesh.protocols.pbft.message.Reply;
import dev.mesh.protocols.pbft.message.RequestBatch;
import java.util.List;
import java.util.Optional;

/**
 * The receiver of committed batches. The service sees only the ordered requests, so another
 * consensus protocol could use the same interface. Implementations are deterministic.
 */
public interface OrderedService {
  /** Executes the next batch, and returns the replies to the requests that were new. */
  List<Reply> deliver(long sequence, RequestBatch batch, Certificate certificate);

  Optional<Reply> lastReply(Lane lane);

  /** Returns the whole state. Equal histories give equal bytes. */
  Bytes snapshot();

  void restore(Bytes snapshot);

  /**
   * Returns whether the service has ended its epoch. The replica then takes a final checkpoint at
   * once, and delivers no further batch.
   */
  default boolean isSealed() {
    return false;
  }

  /** Returns whether the service was sealed when it made this snapshot. */
  default boolean isFinal(Bytes snapshot) {
    return false;
  }

  /**
   * Returns why the service could not read a command, if it has met such a command in a batch after
   * {@code sequence}. This is not part of the state: another build may read the command.
   */
  default Optional<String> unreadableAfter(long sequence) {
    return Optional.empty();
  }
}
