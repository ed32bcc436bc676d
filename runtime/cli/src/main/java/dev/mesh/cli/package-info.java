/**
 * The command line {@code mesh}. Begin with {@link dev.mesh.cli.Main}, which lists the commands and
 * says how to add one. Most commands are clients of a peer's HTTP server: they send requests with
 * {@link dev.mesh.client.MeshClient} and print with {@link dev.mesh.cli.client.Console}. Among the
 * exceptions, {@code up} runs a peer, {@code log} reads a data folder, and {@code bench} runs
 * benchmarks.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.cli;

import org.apiguardian.api.API;
