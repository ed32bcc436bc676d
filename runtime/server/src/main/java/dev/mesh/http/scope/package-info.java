/**
 * Keeps scoped tokens to their own tasks, wherever that takes a question to the mesh. Begin with
 * {@link dev.mesh.http.scope.Reach}; {@link dev.mesh.http.access.Scope} has the rules for names.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.http.scope;

import org.apiguardian.api.API;
