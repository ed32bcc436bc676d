/**
 * What a run gets from its worker and gives back. Begin with {@link
 * dev.mesh.task.replay.host.RunHost}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.task.replay.host;

import org.apiguardian.api.API;
