/**
 * Changes the replicas and keys of running pBFT groups. An epoch is the time of one list of
 * participants. Each epoch has its own replicas and group ids, so no quorum spans two lists. Begin
 * with {@link dev.mesh.protocols.pbft.epoch.Succession}, which decides the next list, and {@link
 * dev.mesh.protocols.pbft.epoch.GroupMember}, which takes one group there. Uses {@code pbft} and
 * {@code pbft.message}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.protocols.pbft.epoch;

import org.apiguardian.api.API;
