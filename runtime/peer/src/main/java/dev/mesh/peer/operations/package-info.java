/**
 * The parts behind the operator's commands: health, recovery from a lost majority, and leaving.
 * Begin with {@link dev.mesh.peer.operations.OperatorServices}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.peer.operations;

import org.apiguardian.api.API;
