/** The quotas of teams. Begin with {@link dev.mesh.http.quotas.Quotas}. */
@API(status = API.Status.INTERNAL)
package dev.mesh.http.quotas;

import org.apiguardian.api.API;
