/**
 * The rules for tasks: how the mesh keeps a task until it has ended, and which peer runs it.
 *
 * <p>The mesh keeps its tasks in a ledger, which is a replicated log of changes. To read the code,
 * follow a task:
 *
 * <ol>
 *   <li>{@link dev.mesh.protocols.tasks.LedgerCalls} sends the task to the leader of the ledger;
 *   <li>the {@code Desk} that runs at that leader, in the package {@code desk}, chooses a worker
 *       and writes both the task and its award (the assignment to that worker) into the log;
 *   <li>{@link dev.mesh.protocols.tasks.Worker} runs the task and reports its result;
 *   <li>the desk writes the result to the log, and then answers the caller.
 * </ol>
 *
 * <p>The package {@code ledger} has the entries of the log, and {@code state} what follows from
 * them, with {@code ended} for the ended tasks and {@code rows} for the disk. This package has the
 * messages, and the parts that every peer has: its calls and its worker.
 *
 * <p>All classes here are pure state machines: the host passes in messages, the time and committed
 * entries, and carries out the returned effects. {@code TaskSimulationTest} runs them together
 * while messages are lost, peers crash and leaders change.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.protocols.tasks;

import org.apiguardian.api.API;
