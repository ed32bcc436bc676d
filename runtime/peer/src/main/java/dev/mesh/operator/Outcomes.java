package dev.mesh.operator;

import dev.mesh.client.operator.Done;
import dev.mesh.groups.admin.GroupOperations.Outcome;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.ShellWords;
import dev.mesh.protocols.directory.Discard;
import dev.mesh.protocols.directory.ForgetImpact;
import java.util.List;
import java.util.Set;

/** Words the changes that an {@link Operator} has made. */
final class Outcomes {
  private static final String MAY_MOVE_BACK =
      "; the mesh will undo this if its ring assigns the Raft group otherwise";
  private static final String RAISED_TOKENS =
      "; fencing tokens and versions go on above the lost ones";

  private Outcomes() {}

  static Done.PeerChange drained(PeerId peer, boolean isDrained) {
    return isDrained
        ? new Done.PeerChange(
            peer.value(),
            "draining",
            "%s gets no new tasks; 'mesh drain --undo %s' ends this"
                .formatted(peer, ShellWords.operand(peer.value())))
        : new Done.PeerChange(peer.value(), "active", peer + " gets new tasks again");
  }

  static Done.PeerChange leaving(PeerId peer) {
    return new Done.PeerChange(
        peer.value(),
        "leaving",
        peer + " is leaving the mesh: its replicas are copied to other peers, then it stops");
  }

  static Done.Forgotten forgotten(Set<PeerId> peers, ForgetImpact impact) {
    List<String> incomplete = impact.incomplete().stream().map(GroupViews::number).toList();
    List<String> empty = impact.empty().stream().map(GroupViews::number).toList();
    return new Done.Forgotten(
        incomplete,
        empty,
        "the mesh continues without "
            + String.join(", ", peers.stream().map(PeerId::value).sorted().toList())
            + (incomplete.isEmpty() ? "" : "; the last writes may be lost in " + named(incomplete))
            + (empty.isEmpty() ? "" : "; all data is lost in " + named(empty))
            + (incomplete.isEmpty() && empty.isEmpty() ? "" : RAISED_TOKENS));
  }

  private static String named(List<String> groups) {
    return (groups.size() == 1 ? "Raft group " : "Raft groups ") + String.join(", ", groups);
  }

  static Done.Discarded discarded(Discard discard) {
    return new Done.Discarded(
        discard.task(),
        GroupViews.number(discard.ledger()),
        discard.index(),
        "task '%s' is discarded before entry %d of %s; 'mesh status' shows whether the ledger goes on"
            .formatted(discard.task(), discard.index(), discard.ledger().describe()));
  }

  /** Words a change of a group, and appends {@code more} to the message. */
  static Done.GroupChange changed(GroupId group, PeerId peer, Outcome outcome, String more) {
    String sentence =
        switch (outcome) {
          case VOTER -> "%s is now a voter of %s" + MAY_MOVE_BACK;
          case LEARNER ->
              "%s is a learner of %s and its log has not caught up yet; run the command again to make it a voter";
          case REMOVED -> "%s is no longer a member of %s" + MAY_MOVE_BACK;
          case LEADER -> "%s is becoming the leader of %s";
          case UNCHANGED -> "%s already had this role in %s";
        };
    return new Done.GroupChange(
        GroupViews.number(group),
        peer.value(),
        GroupViews.text(outcome),
        sentence.formatted(peer, group.describe()) + more);
  }
}
