/**
 * The peer behind an HTTP server, and what the server keeps across the peer's actor systems: recent
 * diagnoses and alerts, the history of metrics, and the operator's hooks. Begin with {@link
 * dev.mesh.served.ServedPeer}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.served;

import org.apiguardian.api.API;
