/**
 * One peer in one actor system. Begin with {@link dev.mesh.peer.PeerGuardian}, the top of the
 * peer's actor tree. {@link dev.mesh.peer.Peer} is the extension that starts the guardian, and
 * {@link dev.mesh.peer.settings.MeshSettings} has the settings. {@link dev.mesh.peer.GroupService}
 * and {@link dev.mesh.peer.TaskService} wire the packages {@code groups} and {@code task} to the
 * peer, and {@link dev.mesh.peer.GracefulStop} stops it. The actors of the other protocols are in
 * {@code peer.protocols}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.peer;

import org.apiguardian.api.API;
