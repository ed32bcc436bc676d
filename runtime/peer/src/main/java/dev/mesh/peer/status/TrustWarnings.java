package dev.mesh.peer.status;

import dev.mesh.pbft.TrustStatus;
import dev.mesh.protocols.directory.Diagnosis.Finding;
import java.util.ArrayList;
import java.util.List;

/** The warnings about a change of the trust list that has begun and is not finished. */
final class TrustWarnings {
  private TrustWarnings() {}

  static List<Finding> of(TrustStatus trust) {
    List<Finding> all = new ArrayList<>();
    trust.proposals().forEach(it -> all.add(waiting(it, trust.quorum())));
    if (trust.role() == TrustStatus.Role.JOINING) {
      all.add(
          new Finding(
              "this peer waits to join pBFT",
              "run 'mesh trust approve' with its list at %s of the replicas %s"
                  .formatted(trust.quorum(), trust.replicas())));
    } else if (!trust.isSettled()) {
      all.add(
          new Finding(
              "the pBFT groups are being handed over to epoch %s".formatted(trust.epoch()),
              "keep the old and the new replicas running; 'mesh trust status' shows each group"));
    } else if (trust.role() == TrustStatus.Role.RETIRED) {
      all.add(
          new Finding(
              "this peer is no longer in the trust list of pBFT",
              "take it out of the mesh, or restart it without mesh.pbft.trust-list"));
    }
    return all;
  }

  private static Finding waiting(TrustStatus.Proposal list, int quorum) {
    return list.approvedBy().size() < quorum
        ? new Finding(
            "a new trust list has the approvals of %s, and needs %s"
                .formatted(list.approvedBy(), quorum),
            "approve it at more replicas, or withdraw the approvals; 'mesh trust status' shows the list")
        : new Finding(
            "a new trust list is approved, and waits for its replicas",
            "start the new replicas with that list and the same groups, or withdraw the approvals");
  }
}
