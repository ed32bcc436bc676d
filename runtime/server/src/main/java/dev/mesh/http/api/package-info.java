/**
 * What the routes share with the peer behind them. A {@link dev.mesh.http.api.Problem} is an error
 * that the client sees.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.http.api;

import org.apiguardian.api.API;
