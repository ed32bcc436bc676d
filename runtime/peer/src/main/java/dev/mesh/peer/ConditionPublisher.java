package dev.mesh.peer;

import dev.mesh.events.MeshEvent;
import dev.mesh.events.PeerMode;
import dev.mesh.peer.protocols.PeerContext;
import dev.mesh.peer.state.PeerState.Condition;
import dev.mesh.peer.state.PeerUpdate.ConditionChanged;
import dev.mesh.protocols.partition.Verdict;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides and publishes this peer's condition. The mode is "starting" until the peer serves tasks.
 * After that, the mode is "normal" or "read-only", depending on the verdict of the partition judge.
 * Used by the guardian's thread.
 */
final class ConditionPublisher {
  private static final Logger LOG = LoggerFactory.getLogger(ConditionPublisher.class);

  private final PeerContext peer;
  private Condition published;
  private String discoveryStatus = "";
  private Verdict verdict = Verdict.NOT_JUDGED;
  private boolean serving;
  private boolean ledgerAnswers;

  ConditionPublisher(PeerContext peer) {
    this.peer = peer;
    this.published = peer.state().condition();
  }

  /** Publishes what discovery is waiting for, as long as this peer is still starting. */
  void onDiscoveryStatus(String status) {
    discoveryStatus = status;
    if (!serving && published.mode() == PeerMode.STARTING) {
      publish(PeerMode.STARTING, status);
    }
  }

  void onVerdict(Verdict latest) {
    verdict = latest;
    update();
  }

  /** Called when this peer has started to take tasks. */
  void onServing() {
    serving = true;
    update();
  }

  /** Called when the task ledger was found and has recovered. */
  void onLedgerAnswers() {
    ledgerAnswers = true;
    update();
  }

  private void update() {
    if (!serving && !verdict.leftOut()) {
      publish(PeerMode.STARTING, discoveryStatus);
    } else if (!verdict.writable()) {
      publish(PeerMode.READ_ONLY, verdict.why());
    } else if (ledgerAnswers) {
      publish(PeerMode.NORMAL, "");
    } else {
      publish(PeerMode.STARTING, "waiting until the task ledger answers");
    }
  }

  /** Logs each new condition, and records an event if the mode is new. */
  private void publish(PeerMode mode, String detail) {
    Condition next = new Condition(mode, detail);
    if (next.equals(published)) {
      return;
    }
    boolean isNewMode = mode != published.mode();
    published = next;
    peer.updates().publish(new ConditionChanged(mode, detail));
    Condition actual = peer.state().condition(); // a full disk overrules the normal mode
    switch (actual.mode()) {
      case STARTING -> LOG.info("Starting: {}", actual.detail());
      case NORMAL -> LOG.info("Ready; registered peers: {}", peer.state().registry().size());
      case READ_ONLY -> LOG.info("Read-only: {}", actual.detail());
    }
    if (isNewMode) {
      peer.record(new MeshEvent.ModeChanged(mode, detail));
    }
  }
}
