/**
 * Tests applications against a real mesh, with real faults. Begin with {@link
 * dev.mesh.testkit.MeshTest}, which starts the peers, and {@link dev.mesh.testkit.MeshCluster},
 * which injects faults. {@link dev.mesh.testkit.MeshNodeSpec} is the base of multi-node specs.
 */
@API(status = API.Status.STABLE)
package dev.mesh.testkit;

import org.apiguardian.api.API;
