/**
 * A simulated mesh that runs the ledger's core under faults, on one thread and in virtual time. It
 * draws every call and every feature, in any combination. Begin with {@code TaskSimulation}, which
 * has the phases of a seed.
 *
 * <ul>
 *   <li>What a seed turns on, and its bounds: {@code Scenario}.
 *   <li>The tasks: {@code Plans} and {@code Specs} draw them, and {@code Handler} runs them, at a
 *       peer or at one of the {@code Programs}.
 *   <li>The calls: {@code Workload} times those of {@code Submitters}, {@code Senders}, {@code
 *       Readers}, {@code Queries}, the {@code Operator} and {@code StaleReports}.
 *   <li>The hosts: {@code SimulatedPeer}, {@code SimulatedLedger} and {@code SimulatedReplica},
 *       which {@code Faults} disturbs and restores.
 * </ul>
 *
 * <p>{@code LogChecks} keeps a plain {@code Model} of all tasks from the committed changes. Three
 * oracles judge by that model, and use no rule of the ledger:
 *
 * <ul>
 *   <li>Tasks and workflows: {@code TaskChecks}, {@code WorkflowChecks}, {@code SignalChecks} and
 *       {@code CleanupChecks}. {@code HistoryChecks} has what handlers see, and {@code
 *       AnswerChecks} and {@code ListChecks} what callers see.
 *   <li>Keys: {@code KeyChecks}, and {@code ProxyChecks} for children with keys.
 *   <li>What belongs to a task: {@code Values}, {@code Readers}, {@code RetentionChecks} and {@code
 *       RepairChecks}.
 * </ul>
 *
 * <p>{@code ColdReplica} measures the work of each entry, and {@code Coverage} names what no seed
 * has met. To add a feature, give it a constant in {@code Scenario}, draw it, and check it.
 *
 * <p>With {@code -Dmesh.sim.seed=N -Dmesh.sim.verbose=true}, a seed prints its changes and faults.
 */
package dev.mesh.protocols.tasks.simulation;
