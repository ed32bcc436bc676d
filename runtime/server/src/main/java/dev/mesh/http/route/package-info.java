/**
 * Finds the route of a request, and checks the caller's role and the query parameters before the
 * route runs. Begin with {@link dev.mesh.http.route.Router}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.http.route;

import org.apiguardian.api.API;
