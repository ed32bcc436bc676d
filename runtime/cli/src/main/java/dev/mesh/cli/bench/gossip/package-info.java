/**
 * {@code mesh bench gossip}: simulates a whole mesh on one thread, and reports on its gossip, its
 * overlay and its failure detection. Begin with {@link
 * dev.mesh.cli.bench.gossip.BenchGossipCommand}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.cli.bench.gossip;

import org.apiguardian.api.API;
