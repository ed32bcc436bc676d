/**
 * The messages of pBFT, their canonical bytes, and the checks that need no state. Begin with {@link
 * dev.mesh.protocols.pbft.message.Verifier}: a replica sees only messages that have passed it. Uses
 * only the types that all protocols share.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.protocols.pbft.message;

import org.apiguardian.api.API;
