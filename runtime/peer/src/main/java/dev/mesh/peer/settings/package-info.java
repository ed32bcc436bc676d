/** Reads and checks a peer's settings. Begin with {@link dev.mesh.peer.settings.MeshSettings}. */
@API(status = API.Status.INTERNAL)
package dev.mesh.peer.settings;

import org.apiguardian.api.API;
