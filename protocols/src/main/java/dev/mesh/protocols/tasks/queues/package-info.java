/**
 * The queues that a task passes before it gets a worker: {@link
 * dev.mesh.protocols.tasks.queues.Limits} and {@link dev.mesh.protocols.tasks.queues.FirstLimits}
 * give out permits, and {@link dev.mesh.protocols.tasks.queues.KeyRows} has the queues of keys.
 * {@link dev.mesh.protocols.tasks.queues.Mail} carries letters to other ledgers.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.protocols.tasks.queues;

import org.apiguardian.api.API;
