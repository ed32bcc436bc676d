/**
 * The spans and the counts of runs, and the load of the processors, for peers and outside workers
 * alike. OpenTelemetry's API need not be on the class path. Begin with {@link
 * dev.mesh.task.telemetry.TaskSpans}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.task.telemetry;

import org.apiguardian.api.API;
