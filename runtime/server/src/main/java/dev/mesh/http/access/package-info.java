/**
 * Finds out who sends a request, and what the sender may do. Begin with {@link
 * dev.mesh.http.access.AccessControl}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.http.access;

import org.apiguardian.api.API;
