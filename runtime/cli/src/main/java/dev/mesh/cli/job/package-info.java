/**
 * Runs many tasks over HTTP, with bounded memory. Begin with {@link dev.mesh.cli.job.Job}, which
 * {@code mesh run} and {@code mesh demo} use.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.cli.job;

import org.apiguardian.api.API;
