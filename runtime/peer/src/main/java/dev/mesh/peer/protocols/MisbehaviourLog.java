package dev.mesh.peer.protocols;

import dev.mesh.events.MeshEvent;
import dev.mesh.libraries.RepeatedWarnings;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.reputation.ReputationEvent;
import dev.mesh.protocols.reputation.ReputationRecorder;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports peers whose messages violate a protocol. Each such message lowers the sender's
 * reputation. The log and the events leave out {@link RepeatedWarnings}. Used by one actor.
 */
final class MisbehaviourLog {
  private static final Logger LOG = LoggerFactory.getLogger(MisbehaviourLog.class);

  private final PeerContext peer;
  private final ReputationRecorder recorder;
  private final RepeatedWarnings warnings = new RepeatedWarnings();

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
    warnings
        .admit("refused a %s message from %s".formatted(protocol, sender)) // the sender chooses why
        .map(line -> line + ": " + why)
        .ifPresent(line -> {
          LOG.warn("{}", line);
          peer.record(new MeshEvent.PeerRefused(line));
        });
  }
}
