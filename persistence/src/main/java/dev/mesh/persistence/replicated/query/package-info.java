/** An earlier name of the API in {@code dev.mesh.persistence.replicated}. Deprecated. */
@API(status = API.Status.DEPRECATED)
package dev.mesh.persistence.replicated.query;

import org.apiguardian.api.API;
