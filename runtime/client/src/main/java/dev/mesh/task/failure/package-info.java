/**
 * Stores an exception as data, and rebuilds it for a later run of its handler. Begin with {@link
 * dev.mesh.task.failure.FailureEntries}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.task.failure;

import org.apiguardian.api.API;
