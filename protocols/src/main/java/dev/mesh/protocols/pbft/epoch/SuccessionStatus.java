package dev.mesh.protocols.pbft.epoch;

import dev.mesh.protocols.PeerId;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The progress of a change, as one participant sees it.
 *
 * @param approvals the approvals that the control group has ordered; known only to replicas
 * @param own the change that this participant approves
 * @param isOwnOrdered whether this participant's latest approval or withdrawal is in force
 * @param ready the replicas of the approved list that have said that they are ready
 * @param pendingGroups the groups whose hand-over is unfinished here. Once there are none, this
 *     participant needs no key of an earlier epoch
 * @param heldGroups the groups that were joined after the approval, and so have no replica here yet
 */
public record SuccessionStatus(
    Epoch epoch,
    Map<PeerId, Change> approvals,
    Optional<Change> own,
    boolean isOwnOrdered,
    Set<PeerId> ready,
    Set<String> pendingGroups,
    Set<String> heldGroups) {}
