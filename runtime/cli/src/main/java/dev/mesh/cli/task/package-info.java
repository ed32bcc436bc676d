/**
 * The commands for tasks and schedules, such as {@code mesh submit} and {@code mesh retry}. Begin
 * with {@link dev.mesh.cli.task.SubmitCommand}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.cli.task;

import org.apiguardian.api.API;
