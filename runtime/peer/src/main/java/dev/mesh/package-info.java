/**
 * The entry point for applications: {@link dev.mesh.Mesh}, a Pekko extension that makes an actor
 * system a peer. Its methods lead to the public APIs {@code task}, {@code memory}, {@code gossip},
 * {@code events} and {@code statemachine}. {@code dev.mesh.peer} starts the peer, and {@code
 * dev.mesh.cli.node} runs a peer as a process of its own.
 */
@API(status = API.Status.STABLE)
package dev.mesh;

import org.apiguardian.api.API;
