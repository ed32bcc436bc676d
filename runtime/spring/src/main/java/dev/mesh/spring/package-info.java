/**
 * Runs the tasks of a Spring Boot application, at a peer of its own or, with the client starter,
 * against a mesh elsewhere. Begin with {@link dev.mesh.spring.MeshHandler}.
 */
@API(status = API.Status.STABLE)
package dev.mesh.spring;

import org.apiguardian.api.API;
