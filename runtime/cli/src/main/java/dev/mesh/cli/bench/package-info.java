/**
 * {@code mesh bench}: one class {@code Bench...Command} for each benchmark. {@code raft}, {@code
 * tasks} and {@code restart} start peers on this machine, {@code journal} measures the local store,
 * and {@code gossip} simulates a whole mesh on one thread. A new benchmark must be listed in {@code
 * dev.mesh.cli.BenchCommand}.
 *
 * <p>{@code SteadyRun} measures a load in its first seconds and after a warm-up. The load is a
 * {@code BenchClient} for the Java API, or an {@code HttpLoad} for {@code --http}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.cli.bench;

import org.apiguardian.api.API;
