/**
 * Connects a Spring Boot application to a mesh elsewhere. Begin with {@link
 * dev.mesh.spring.client.MeshClientAutoConfiguration}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.spring.client;

import org.apiguardian.api.API;
