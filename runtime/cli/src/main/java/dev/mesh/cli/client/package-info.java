/**
 * The parts that all commands share: options, requests to the mesh, output, exit codes, and peers
 * on this machine. Begin with {@link dev.mesh.cli.client.ClientOptions}, which gives a command its
 * {@link dev.mesh.client.MeshClient} and its {@link dev.mesh.cli.client.Console}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.cli.client;

import org.apiguardian.api.API;
