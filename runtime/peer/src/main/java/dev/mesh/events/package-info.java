/**
 * The events that a peer notices, such as suspected and failed peers, new leaders, and changes of
 * what the peer itself can do. Begin with {@link dev.mesh.events.MeshEvents}, which keeps the
 * latest ones as long as the process lives. Uses {@code callbacks}, and ids from {@code protocols}.
 */
@API(status = API.Status.STABLE)
package dev.mesh.events;

import org.apiguardian.api.API;
