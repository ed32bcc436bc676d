/**
 * The commands {@code mesh keys} and {@code mesh token}. Begin with {@link
 * dev.mesh.cli.security.KeysCommand}.
 */
package dev.mesh.cli.security;
