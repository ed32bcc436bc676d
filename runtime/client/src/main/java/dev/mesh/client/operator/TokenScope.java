package dev.mesh.client.operator;

import dev.mesh.wire.Wire;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The limits of a token, as an operator states them. A token without a team and without kinds has
 * no limits beyond its role.
 *
 * @param team the token reaches only the names that begin with this word and a dot
 * @param onlyKinds if there are any, the token works only with tasks of these kinds
 * @param mayStart further kinds that the token may submit, and not claim
 * @param mayNotify the hosts that the mesh may call at the end of the token's tasks
 */
@Wire.Sparse
public record TokenScope(
    Optional<String> team, List<String> onlyKinds, List<String> mayStart, List<String> mayNotify) {
  public static final TokenScope NONE =
      new TokenScope(Optional.empty(), List.of(), List.of(), List.of());

  /** A token with its limits, in the answers of the routes for tokens. */
  public record Listed(@Wire.Flat Token token, @Wire.Flat TokenScope scope) {}

  /** The request for a token. */
  public record Request(
      @Wire.Required("\"reviewer\"") String name,
      Optional<String> role,
      Optional<Duration> ttl,
      @Wire.Flat TokenScope scope) {}
}
