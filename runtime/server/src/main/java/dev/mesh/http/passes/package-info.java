/**
 * Passes, with which a browser follows one stream or sends one signal. Begin with {@link
 * dev.mesh.http.passes.PassRoutes}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.http.passes;

import org.apiguardian.api.API;
