/**
 * The routes that show and change the trust list of pBFT. Begin at {@link
 * dev.mesh.http.trust.TrustRoutes}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.http.trust;

import org.apiguardian.api.API;
