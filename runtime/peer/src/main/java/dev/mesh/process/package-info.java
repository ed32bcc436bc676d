/**
 * Starts commands so that none of their processes outlives this JVM, for the kind {@code exec} and
 * for {@code mesh lock}. Begin with {@link dev.mesh.process.ProcessGroup}. Java can neither create
 * nor signal a process group, so this package uses {@code setsid} and {@code /bin/sh}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.process;

import org.apiguardian.api.API;
