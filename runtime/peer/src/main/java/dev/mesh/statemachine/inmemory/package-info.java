/**
 * Runs an application's {@link dev.mesh.statemachine.ReplicatedMachine} in a Raft group. Begin with
 * {@link dev.mesh.statemachine.inmemory.InMemoryMachine}, which keeps the state in memory and
 * stores it as a whole now and then. {@link dev.mesh.statemachine.inmemory.ReplicatedGroups}
 * creates the groups.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.statemachine.inmemory;

import org.apiguardian.api.API;
