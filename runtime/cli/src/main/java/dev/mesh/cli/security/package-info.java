/**
 * The commands {@code mesh keys} and {@code mesh token}. Begin with {@link
 * dev.mesh.cli.security.KeysCommand}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.cli.security;

import org.apiguardian.api.API;
