/**
 * Certificates and TLS. Begin with {@link dev.mesh.security.PeerKeys}. {@code cli.security} makes
 * the certificates, and {@code http.access} checks the tokens of clients.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.security;

import org.apiguardian.api.API;
