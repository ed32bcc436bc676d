package dev.mesh.groups.link;

import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.raft.Message;

/**
 * A message from one replica of a group to another.
 *
 * @param incarnation the incarnation of the sending replica
 */
public record LinkMessage(GroupId group, long incarnation, Message message) {}
