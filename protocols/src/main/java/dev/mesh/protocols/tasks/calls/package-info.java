/**
 * The leader of a ledger answers each call here. Begin with {@link
 * dev.mesh.protocols.tasks.calls.CallHandler}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.protocols.tasks.calls;

import org.apiguardian.api.API;
