/** Explains exceptions for the client and the test kit, which lack the modules of a peer. */
@API(status = API.Status.INTERNAL)
package dev.mesh.causes;

import org.apiguardian.api.API;
