/**
 * The measurements of a peer, their history in its store, and reports on them. Begin with {@link
 * dev.mesh.metrics.Metric}. {@code served.NodeMetrics} does the measuring.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.metrics;

import org.apiguardian.api.API;
