/**
 * Tests applications against a real mesh, with real faults. Begin with {@link
 * dev.mesh.testkit.MeshTest}, which starts the peers, and {@link dev.mesh.testkit.MeshCluster},
 * which injects faults.
 */
@API(status = API.Status.STABLE)
package dev.mesh.testkit;

import org.apiguardian.api.API;
