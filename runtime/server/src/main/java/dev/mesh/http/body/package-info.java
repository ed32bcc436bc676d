/**
 * Reads the bodies and parameters of requests, and writes responses, for all routes: see {@link
 * dev.mesh.http.body.Json} and {@link dev.mesh.http.body.JsonResponses}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.http.body;

import org.apiguardian.api.API;
