package dev.mesh.peer.operations;

import dev.mesh.backup.Backups;
import dev.mesh.backup.Sealing;
import dev.mesh.groups.admin.GroupOperations;

/**
 * The services for operators at a peer that belongs to a mesh. Thread-safe.
 *
 * @param groups shows groups, and changes their members and leaders
 * @param healthCheck finds out what is wrong with the mesh
 * @param majorityRecovery continues the mesh without peers that are lost for good
 */
public record OperatorServices(
    GroupOperations groups,
    HealthCheck healthCheck,
    MajorityRecovery majorityRecovery,
    Backups backups,
    Sealing sealing) {}
