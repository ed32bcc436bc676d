/**
 * Chooses the neighbours that each peer keeps, so that a mesh of any size stays connected at a
 * constant cost for each peer. Begin with {@link dev.mesh.protocols.overlay.Overlay}: its Javadoc
 * lists which class holds which rule.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.protocols.overlay;

import org.apiguardian.api.API;
