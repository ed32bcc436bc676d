package dev.mesh.protocols.gossip;

import java.util.OptionalDouble;

/**
 * How busy a peer is.
 *
 * @param running the number of running tasks
 * @param queued the number of tasks that wait at the peer
 * @param slots the number of tasks that can run at the same time
 * @param cpu the share of the processors in use, 0 to 1; empty if it is unknown
 * @param moved the number of tasks that other peers have taken over from this peer's queue since
 *     this peer started
 */
public record Load(int running, int queued, int slots, OptionalDouble cpu, long moved) {}
