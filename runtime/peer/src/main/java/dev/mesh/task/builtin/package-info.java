/**
 * The built-in kinds of tasks: {@code echo}, {@code sleep}, {@code sha256}, {@code wordcount} and
 * {@code agree}, and if the settings allow them, {@code exec} and {@code notify}. Begin with {@link
 * dev.mesh.task.builtin.Builtins}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.task.builtin;

import org.apiguardian.api.API;
