/**
 * {@code mesh bench}: one class {@code Bench...Command} for each benchmark. {@code raft}, {@code
 * tasks} and {@code restart} start peers on this machine, and {@code journal} measures the local
 * store. {@code gossip} and the loads have packages of their own. A new benchmark must be listed in
 * {@code dev.mesh.cli.bench.BenchCommand}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.cli.bench;

import org.apiguardian.api.API;
