package dev.mesh.persistence.replicated;

/**
 * The earlier name of an application's state machine.
 *
 * @deprecated use {@link dev.mesh.statemachine.ReplicatedMachine}
 */
@Deprecated
public interface ReplicatedMachine extends dev.mesh.statemachine.ReplicatedMachine {}
