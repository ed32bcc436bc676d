/**
 * The routes that show the workers, the demand for them and their bids, and that drain a worker.
 * Begin at {@link dev.mesh.http.workers.WorkerRoutes}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.http.workers;

import org.apiguardian.api.API;
