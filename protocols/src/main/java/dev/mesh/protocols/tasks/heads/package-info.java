/**
 * What is due next in a ledger, as its leader sees it: the heads of the lines, and the clock that
 * they are compared with. Begin with {@link dev.mesh.protocols.tasks.heads.Queues}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.protocols.tasks.heads;

import org.apiguardian.api.API;
