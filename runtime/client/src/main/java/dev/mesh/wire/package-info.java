/**
 * Turns records into the JSON of the HTTP routes, and back. The server, the Java client and the
 * command line share these records, so that a field is named once. Begin with {@link
 * dev.mesh.wire.Wire}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.wire;

import org.apiguardian.api.API;
