/** An earlier name of the API in {@code dev.mesh.statemachine}. Deprecated. */
@API(status = API.Status.DEPRECATED)
package dev.mesh.replicated;

import org.apiguardian.api.API;
