/**
 * The course of a run: its waits, its cancel, the running of its steps, and the names of its calls.
 * Begin with {@link dev.mesh.task.replay.flow.Flow}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.task.replay.flow;

import org.apiguardian.api.API;
