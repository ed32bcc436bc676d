/**
 * Runs whole meshes of protocol cores on one thread, in virtual time and with a faulty network.
 * Tests use it, and so does {@code mesh bench gossip}. One seed always gives the same run.
 *
 * <p>Begin with {@link dev.mesh.protocols.simulation.GossipSimulation}, {@link
 * dev.mesh.protocols.simulation.OverlaySimulation} or {@link
 * dev.mesh.protocols.simulation.DetectionSimulation}. The classes named {@code ...Figures} run a
 * fixed scenario and return the measurements.
 *
 * <p>The same package in the tests holds the kit for simulations of the other cores: virtual time
 * ({@code EventQueue}), an unreliable network ({@code Network}), random numbers from a seed, and
 * runs over many seeds ({@code Seeds}).
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.protocols.simulation;

import org.apiguardian.api.API;
