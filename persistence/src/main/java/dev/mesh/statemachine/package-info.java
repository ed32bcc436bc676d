/**
 * The public API for replicating an application's own state machine. Implement {@link
 * dev.mesh.statemachine.ReplicatedMachine}, register it with {@code Mesh.replicate()}, and use the
 * {@link dev.mesh.statemachine.Replicated} that it returns.
 */
@API(status = API.Status.STABLE)
package dev.mesh.statemachine;

import org.apiguardian.api.API;
