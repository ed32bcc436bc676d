/**
 * How the leader of a ledger gives tasks to workers, watches their runs, and acts on their results.
 * Begin with {@link dev.mesh.protocols.tasks.dispatch.Dispatch}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.protocols.tasks.dispatch;

import org.apiguardian.api.API;
