/**
 * A simulated mesh that runs the ledger's core under faults, on one thread and in virtual time.
 * Begin with {@code TaskSimulation}, which has the phases of a seed.
 *
 * <ul>
 *   <li>What a seed turns on, and its bounds: {@code Scenario}.
 *   <li>The load: {@code Plans} draws tasks, {@code Handler} runs them, and {@code Workload},
 *       {@code Programs} and {@code StaleReports} make the calls.
 *   <li>The hosts: {@code SimulatedPeer}, {@code SimulatedLedger} and {@code SimulatedReplica},
 *       which {@code Faults} disturbs.
 *   <li>The oracle: a plain {@code Model} of all tasks. {@code LogChecks} keeps the model from the
 *       committed changes, {@code HistoryChecks} compares what handlers see with it, and {@code
 *       AnswerChecks} what callers see. {@code ColdReplica} measures the work of each entry.
 * </ul>
 *
 * <p>With {@code -Dmesh.sim.seed=N -Dmesh.sim.verbose=true}, a seed prints its changes and faults.
 */
package dev.mesh.protocols.tasks.simulation;
