/**
 * Speaks HTTP/1.1 with Netty's codec, and keeps connections, memory and waiting times within
 * bounds. Begin with {@link dev.mesh.http.wire.Listener} and {@link dev.mesh.http.wire.Exchange}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.http.wire;

import org.apiguardian.api.API;
