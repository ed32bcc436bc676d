/**
 * Failure detection based on SWIM: peers ping each other, suspect silent ones, and declare a peer
 * failed when a majority of its observers agrees. Begin with {@link
 * dev.mesh.protocols.heartbeat.FailureDetector}, whose Javadoc says which class holds which rule.
 *
 * <p>The tests hold transcripts that can be read as examples. {@link
 * dev.mesh.protocols.simulation.DetectionSimulation} simulates thousands of detectors.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.protocols.heartbeat;

import org.apiguardian.api.API;
