/** Changes of the trust list of pBFT at real peers. Begin at {@code TrustChangeIT}. */
package dev.mesh.multijvm.trust;
