/**
 * The calls of a handler, with one class for each family. Begin with {@link
 * dev.mesh.task.replay.calls.StepCalls}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.task.replay.calls;

import org.apiguardian.api.API;
