/** Explains exceptions in the same words for the store, the peer and the commands. */
@API(status = API.Status.INTERNAL)
package dev.mesh.failures;

import org.apiguardian.api.API;
