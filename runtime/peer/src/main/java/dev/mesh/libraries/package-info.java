/**
 * Lets a peer run on the libraries that an application has chosen. {@link
 * dev.mesh.libraries.Libraries} refuses versions that cannot work, and {@link
 * dev.mesh.libraries.NettyLoops} hides the difference between Netty 4.1 and 4.2. {@link
 * dev.mesh.libraries.RepeatedWarnings} limits warnings with any logging library.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.libraries;

import org.apiguardian.api.API;
