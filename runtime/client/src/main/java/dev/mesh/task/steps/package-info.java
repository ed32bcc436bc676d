/**
 * The types that a handler with {@link dev.mesh.task.DurableSteps} uses: a {@link
 * dev.mesh.task.steps.Step} with its retries, and a {@link dev.mesh.task.steps.Pending} result.
 */
@API(status = API.Status.STABLE)
package dev.mesh.task.steps;

import org.apiguardian.api.API;
