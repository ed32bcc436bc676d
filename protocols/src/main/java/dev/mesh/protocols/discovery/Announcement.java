package dev.mesh.protocols.discovery;

import dev.mesh.protocols.PeerId;
import java.util.Optional;

/**
 * A peer's progress in founding a mesh; part of each {@link Hello}.
 *
 * @param expect how many founders the peer waits for; 0 if it only joins an existing mesh
 * @param candidate the founding set that the peer would choose now
 * @param promise the set of peers with which the peer has promised to found a mesh; announced only
 *     after the promise is on disk
 * @param mesh the mesh that the peer belongs to; announced only after it is stored on disk
 */
public record Announcement(
    PeerId peer,
    int expect,
    Optional<FoundingSet> candidate,
    Optional<FoundingSet> promise,
    Optional<FoundedMesh> mesh) {}
