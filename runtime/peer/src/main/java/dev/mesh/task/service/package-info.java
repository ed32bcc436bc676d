/**
 * Runs the handlers of tasks at a peer, and holds the settings of tasks. Begin with {@link
 * dev.mesh.task.service.Executions}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.task.service;

import org.apiguardian.api.API;
