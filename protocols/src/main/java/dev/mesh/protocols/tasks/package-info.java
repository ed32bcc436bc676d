/**
 * The rules for tasks: how the mesh keeps a task until it has ended, and which peer runs it.
 *
 * <p>The mesh keeps its tasks in a ledger, which is a replicated log of changes. To read the code,
 * follow a task:
 *
 * <ol>
 *   <li>{@code caller.LedgerCalls} sends the task to the leader of the ledger;
 *   <li>the {@code desk.Desk} that runs at that leader chooses a worker, and writes both the task
 *       and its award (the assignment to that worker) into the log;
 *   <li>every replica applies these changes to its {@code state.LedgerState};
 *   <li>{@code worker.Worker} runs the task and reports its result;
 *   <li>the desk writes the result to the log, and then answers the caller.
 * </ol>
 *
 * <p>The packages below this one are floors: each uses only lower ones. The README of this module
 * shows them, and {@code FloorsTest} holds their order.
 *
 * <p>All classes here are pure state machines: the host passes in messages, the time and committed
 * entries, and carries out the returned effects. {@code TaskSimulationTest} runs them together
 * while messages are lost, peers crash and leaders change.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.protocols.tasks;

import org.apiguardian.api.API;
