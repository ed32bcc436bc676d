/**
 * The commands for locks and decisions. Begin with {@link dev.mesh.cli.coordination.LockCommand} or
 * {@link dev.mesh.cli.coordination.ProposeCommand}. They reach a peer through {@code cli.client}.
 */
package dev.mesh.cli.coordination;
