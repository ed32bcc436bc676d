/**
 * Classes that the settings of a peer name: {@link dev.mesh.node.MeshDowningProvider} for Pekko,
 * and {@link dev.mesh.node.RepeatFilter} for Logback.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.node;

import org.apiguardian.api.API;
