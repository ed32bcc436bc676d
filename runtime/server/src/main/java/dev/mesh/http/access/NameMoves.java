package dev.mesh.http.access;

import dev.mesh.protocols.decision.Motion;
import dev.mesh.wire.Wire;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * The times at which a token's name has changed sides. A vote knows its voters only by name, so
 * these times tell the votes of earlier holders from the token's own. The components are the stored
 * form.
 *
 * @param fromTeam the latest move away from a team
 * @param fromNoTeam the latest move away from a token without a team
 */
@Wire.Sparse
public record NameMoves(Optional<Instant> fromTeam, Optional<Instant> fromNoTeam) {
  static final NameMoves NONE = new NameMoves(Optional.empty(), Optional.empty());

  /** Returns the moves after the name has gone from a token of one scope to a token of another. */
  NameMoves after(Optional<Scope> before, Optional<Scope> next, Instant now) {
    if (before.map(Scope::prefix).equals(next.map(Scope::prefix))) {
      return this;
    }
    return before.filter(Scope::hasTeam).isPresent()
        ? new NameMoves(Optional.of(now), fromNoTeam)
        : new NameMoves(fromTeam, Optional.of(now));
  }

  /**
   * Returns whether a vote was meant for an earlier holder of the name. A name that gets its first
   * team keeps the votes that belong to no team.
   */
  boolean excludes(Motion motion, Scope scope, Predicate<String> isTaskOfTeam) {
    if (scope.hasTeam() && motion.task().filter(scope::owns).isPresent()) {
      return false;
    }
    Predicate<Instant> isLater = it -> it.toEpochMilli() >= motion.proposedAtMillis();
    return fromTeam.filter(isLater).isPresent()
        || (fromNoTeam.filter(isLater).isPresent()
            && motion.task().filter(isTaskOfTeam).isPresent());
  }
}
