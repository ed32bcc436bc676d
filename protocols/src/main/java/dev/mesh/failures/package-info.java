/**
 * Explains exceptions in the same words for the store, the peer and the test kit, which share only
 * this module.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.failures;

import org.apiguardian.api.API;
