/**
 * {@code mesh bench}: one class {@code Bench...Command} for each benchmark. {@code raft}, {@code
 * tasks} and {@code restart} start peers on this machine, and {@code journal} measures the local
 * store. {@code gossip} has a package of its own. A new benchmark must be listed in {@code
 * dev.mesh.cli.BenchCommand}.
 *
 * <p>{@code SteadyRun} measures a load in its first seconds and after a warm-up. The load is a
 * {@code BenchClient} for the Java API, or an {@code HttpLoad} for {@code --http}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.cli.bench;

import org.apiguardian.api.API;
