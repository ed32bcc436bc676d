/**
 * The command {@code mesh run}, which stands in for xargs and GNU parallel. Begin with {@link
 * dev.mesh.cli.run.RunCommand}, which runs many tasks through {@link dev.mesh.cli.job.Job}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.cli.run;

import org.apiguardian.api.API;
