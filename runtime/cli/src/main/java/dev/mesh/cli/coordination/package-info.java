/**
 * The commands for locks and decisions. Begin with {@link dev.mesh.cli.coordination.LockCommand} or
 * {@link dev.mesh.cli.coordination.ProposeCommand}. They reach a peer through {@code cli.client}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.cli.coordination;

import org.apiguardian.api.API;
