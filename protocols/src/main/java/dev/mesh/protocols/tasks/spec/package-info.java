/**
 * The specification of a task, and the names and times that all higher floors use. Begin with
 * {@link dev.mesh.protocols.tasks.spec.TaskSpec}; {@link dev.mesh.protocols.tasks.spec.Line} and
 * {@link dev.mesh.protocols.tasks.spec.Place} say where a task waits.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.protocols.tasks.spec;

import org.apiguardian.api.API;
