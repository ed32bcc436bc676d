/**
 * The way from the end of a handler to the last report of its run. Begin with {@link
 * dev.mesh.task.replay.ending.ExactEndings}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.task.replay.ending;

import org.apiguardian.api.API;
