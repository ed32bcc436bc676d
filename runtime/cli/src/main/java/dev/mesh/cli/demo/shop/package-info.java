/**
 * The pretend shop of {@code mesh demo --stay}. The shop is an ordinary client of the mesh: it uses
 * only the Java client, the HTTP routes and the agents' tools. Begin with {@link
 * dev.mesh.cli.demo.shop.Shop}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.cli.demo.shop;

import org.apiguardian.api.API;
