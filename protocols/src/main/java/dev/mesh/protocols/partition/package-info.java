/**
 * Decides on which side of a partition this peer is, whether it may write, and which members the
 * majority removes from the cluster. Begin with {@link
 * dev.mesh.protocols.partition.PartitionJudge}.
 *
 * <p>Heartbeats ({@link dev.mesh.protocols.heartbeat.FailureDetector}) report which links are cut.
 * {@link dev.mesh.protocols.discovery.Discovery} uses the verdict when it enters the cluster. The
 * tests hold transcripts that can be read as examples.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.protocols.partition;

import org.apiguardian.api.API;
