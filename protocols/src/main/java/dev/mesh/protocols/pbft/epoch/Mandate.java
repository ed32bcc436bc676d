package dev.mesh.protocols.pbft.epoch;

import java.util.Optional;
import java.util.Set;

/**
 * The facts on which a participant's groups and connections may act. They outlast a crash.
 *
 * @param groups the groups in which this participant may vote in the current epoch
 * @param candidate the list that this participant has approved, and whose replicas it must reach
 */
public record Mandate(Chain chain, Set<String> groups, Optional<Roster> candidate) {}
