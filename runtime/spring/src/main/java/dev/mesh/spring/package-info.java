/** Makes a Spring Boot application a peer. Begin with {@link dev.mesh.spring.MeshHandler}. */
@API(status = API.Status.STABLE)
package dev.mesh.spring;

import org.apiguardian.api.API;
