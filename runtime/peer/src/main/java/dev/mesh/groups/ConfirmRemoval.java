package dev.mesh.groups;

import dev.mesh.groups.calls.GroupMessage;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Asks a replica whether it may be erased, because the directory no longer lists its peer as a
 * member. The replica answers with {@link ReplicaManager.RemovalConfirmed}, unless a later entry in
 * the replica's log has made the peer a member again.
 *
 * @param membersIndex the index, in the group's log, of the membership that the directory lists
 */
record ConfirmRemoval(long membersIndex, ActorRef<ReplicaManager.Command> replyTo)
    implements GroupMessage {}
