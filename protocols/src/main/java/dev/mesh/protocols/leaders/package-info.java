/**
 * Finds the peers that would lead badly, and holds the operators' wishes for leaders.
 *
 * <ol>
 *   <li>{@link dev.mesh.protocols.leaders.LinkMeter} measures the round trips of one peer.
 *   <li>{@link dev.mesh.protocols.leaders.WeakPeerDetector} compares those of all peers. Begin
 *       there.
 *   <li>{@link dev.mesh.protocols.leaders.LeaderPolicy} is the part of the directory that records
 *       the result, together with the preferred zone and the transfers by hand.
 * </ol>
 *
 * <p>{@code dev.mesh.protocols.directory.LeaderRanking} chooses the leaders by that policy. All
 * types are pure: they do no I/O and read no clock.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.protocols.leaders;

import org.apiguardian.api.API;
