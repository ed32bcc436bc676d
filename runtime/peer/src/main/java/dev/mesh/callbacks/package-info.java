/**
 * Keeps the application's code off the mesh's threads. Begin with {@link
 * dev.mesh.callbacks.Callbacks}, which completes the futures of the API. {@code Facade} applies it
 * to whole interfaces, and {@code Lane} has the threads, also for listeners.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.callbacks;

import org.apiguardian.api.API;
