/**
 * The choice of the peer that runs a task. A {@link dev.mesh.protocols.placement.PlacementRule}
 * chooses among the {@link dev.mesh.protocols.placement.Candidate}s for a {@link
 * dev.mesh.protocols.placement.Requirement}: {@link dev.mesh.protocols.placement.Auction}, {@link
 * dev.mesh.protocols.placement.HashPlacement} or {@link
 * dev.mesh.protocols.placement.CapabilityPlacement}. All rules are pure functions.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.protocols.placement;

import org.apiguardian.api.API;
