/**
 * Translates between the tasks of applications and the records of a ledger, for a peer and for the
 * test kit. Begin with {@link dev.mesh.task.ledger.TaskContents} for the way in, and {@link
 * dev.mesh.task.ledger.TaskViews} for the way out.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.task.ledger;

import org.apiguardian.api.API;
