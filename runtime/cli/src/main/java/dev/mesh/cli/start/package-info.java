/**
 * The commands for a first project: {@link dev.mesh.cli.start.NewCommand} writes the project, and
 * {@link dev.mesh.cli.start.DevCommand} starts peers for it. {@link
 * dev.mesh.cli.start.ClassArchive} makes later starts quick.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.cli.start;

import org.apiguardian.api.API;
