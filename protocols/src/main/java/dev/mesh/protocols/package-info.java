/**
 * The types that all protocol cores share: ids, bytes, majorities, hashes and random numbers.
 *
 * <p>Each package below holds one protocol as a pure state machine, called a core. An input (a
 * message, a timer, a request, a completed write) goes in, and a list of effects comes out. No core
 * reads a clock, draws its own random numbers, starts a thread or does I/O; {@code PurityTest}
 * checks this. Begin with the {@code package-info} of the protocol that you are looking for.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.protocols;

import org.apiguardian.api.API;
