/**
 * The JSON with which a worker outside the mesh claims tasks, and reports their steps and results.
 * Begin with {@link dev.mesh.task.json.runs.Claiming}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.task.json.runs;

import org.apiguardian.api.API;
