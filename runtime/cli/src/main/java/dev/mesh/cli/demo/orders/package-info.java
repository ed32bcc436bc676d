/**
 * The saga of {@code mesh demo --orders}, and the bank and the warehouse that it calls. Begin with
 * {@link dev.mesh.cli.demo.orders.OrderSaga}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.cli.demo.orders;

import org.apiguardian.api.API;
