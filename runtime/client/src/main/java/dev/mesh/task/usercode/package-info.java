/**
 * Adapts a worker to what ordinary Java code does: the futures that a method returns and the
 * context of its thread. Begin with {@link dev.mesh.task.usercode.Returned}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.task.usercode;

import org.apiguardian.api.API;
