/**
 * Moves the large values of runs, and the chunks of their streams. {@link
 * dev.mesh.task.transfer.RunRoom} lets a run wait for room in the heap.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.task.transfer;

import org.apiguardian.api.API;
