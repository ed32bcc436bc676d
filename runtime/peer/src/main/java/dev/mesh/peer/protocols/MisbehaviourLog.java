package dev.mesh.peer.protocols;

import dev.mesh.events.MeshEvent;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.reputation.ReputationEvent;
import dev.mesh.protocols.reputation.ReputationRecorder;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports peers whose messages violate a protocol. Each such message lowers the sender's
 * reputation. The log and the events name a sender at most once in {@link #QUIET}. Used by one
 * actor.
 */
final class MisbehaviourLog {
  static final Duration QUIET = Duration.ofMinutes(1);

  private static final Logger LOG = LoggerFactory.getLogger(MisbehaviourLog.class);

  /** The maximum number of remembered senders; beyond this, the oldest is dropped. */
  private static final int MAX_SENDERS = 256;

  private final PeerContext peer;
  private final ReputationRecorder recorder;
  private final Map<PeerId, Long> reportedAtNanos =
      new LinkedHashMap<>() {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<PeerId, Long> eldest) {
          return size() > MAX_SENDERS;
        }
      };

  MisbehaviourLog(PeerContext peer, ReputationRecorder recorder) {
    this.peer = peer;
    this.recorder = recorder;
  }

  /**
   * Reports a refused message.
   *
   * @param protocol the protocol of the message, for example "heartbeat"
   * @param why what is wrong with the message
   */
  void report(PeerId sender, String protocol, String why) {
    recorder.record(sender, ReputationEvent.REFUSED_MESSAGE, 1);
    long nowNanos = System.nanoTime();
    Long reported = reportedAtNanos.get(sender);
    if (reported == null || nowNanos - reported > QUIET.toNanos()) {
      reportedAtNanos.put(sender, nowNanos);
      String text = "refused a %s message from %s: %s".formatted(protocol, sender, why);
      LOG.warn("{}", text);
      peer.record(new MeshEvent.PeerRefused(text));
    }
  }
}
