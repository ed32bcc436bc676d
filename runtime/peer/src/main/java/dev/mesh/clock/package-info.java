/**
 * The clock that a peer stamps and compares points in time with: {@link dev.mesh.clock.MeshClock}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.clock;

import org.apiguardian.api.API;
