/**
 * Decisions by vote. Begin with {@link dev.mesh.protocols.decision.Decision}, which counts the
 * votes. {@link dev.mesh.protocols.decision.DecisionTable} keeps decisions in a replicated log, and
 * {@link dev.mesh.protocols.decision.GossipVoting} reaches them without a leader. Times are
 * milliseconds since the epoch.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.protocols.decision;

import org.apiguardian.api.API;
