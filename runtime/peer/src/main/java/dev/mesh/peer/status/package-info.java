/**
 * The findings of {@code mesh status} and {@code Mesh.status()}. Begin with {@link
 * dev.mesh.peer.status.Diagnoses}, which adds the findings of a peer's services to those of the
 * peers and groups.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.peer.status;

import org.apiguardian.api.API;
