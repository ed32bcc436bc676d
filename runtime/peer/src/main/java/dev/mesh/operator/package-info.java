/**
 * Carries out the operator's commands, for Java and for HTTP. Begin with {@link
 * dev.mesh.operator.Operator}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.operator;

import org.apiguardian.api.API;
