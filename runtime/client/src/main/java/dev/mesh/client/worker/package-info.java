/**
 * Runs handlers in a program that is not a peer. Begin with {@link
 * dev.mesh.client.worker.RemoteWorker}.
 */
@API(status = API.Status.STABLE)
package dev.mesh.client.worker;

import org.apiguardian.api.API;
