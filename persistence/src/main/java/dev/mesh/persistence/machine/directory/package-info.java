/**
 * The replicated state of group 0: the directory of the mesh, which lists all peers and all groups
 * with their members. Begin with {@link dev.mesh.persistence.machine.directory.DirectoryMachine};
 * {@code DirectoryRules} says what each command changes. Peers reach the directory through {@link
 * dev.mesh.persistence.machine.directory.DirectoryClient}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.persistence.machine.directory;

import org.apiguardian.api.API;
