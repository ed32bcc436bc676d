package dev.mesh.client.operator;

import java.util.Optional;

/**
 * A client's bearer token.
 *
 * @param token the secret, which only the answer to its creation has
 * @param created the time of the creation, which only the list has
 */
public record Token(String name, String role, Optional<String> token, Optional<String> created) {}
