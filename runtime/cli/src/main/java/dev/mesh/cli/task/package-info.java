/**
 * The commands for tasks, such as {@code mesh run} and {@code mesh submit}. Begin with {@link
 * dev.mesh.cli.task.RunCommand}, which runs many tasks through {@link dev.mesh.cli.client.Job}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.cli.task;

import org.apiguardian.api.API;
