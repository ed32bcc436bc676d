package dev.mesh.http.access;

import dev.mesh.protocols.decision.Motion;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/** The tokens of one read, by their secrets and their ids. Immutable. */
final class TokenTable {
  /** The rights that a secret or a token gives, and their end. */
  record Access(Caller owner, Optional<Instant> until) {
    boolean isValid(Supplier<Instant> clock) {
      return until.isEmpty() || clock.get().isBefore(until.get());
    }
  }

  private final Map<String, StoredToken> byId = new HashMap<>();
  private final Map<String, Access> bySecret = new HashMap<>();

  TokenTable(List<StoredToken> tokens) {
    for (StoredToken token : tokens) {
      byId.putIfAbsent(token.id(), token);
      bySecret.putIfAbsent(token.hash(), accessOf(token));
      for (TokenLife.Replaced it : token.life().replaced()) {
        bySecret.putIfAbsent(it.hash(), new Access(token.owner(), Optional.of(it.until())));
      }
    }
  }

  private static Access accessOf(StoredToken token) {
    return new Access(token.owner(), token.life().expires());
  }

  Optional<Access> ofSecret(String hash) {
    return Optional.ofNullable(bySecret.get(hash));
  }

  Optional<Access> ofId(String id) {
    return Optional.ofNullable(byId.get(id)).map(TokenTable::accessOf);
  }

  Set<String> ids() {
    return Set.copyOf(byId.keySet());
  }

  List<StoredToken> tokens() {
    return List.copyOf(byId.values());
  }

  /** Returns the later form of a token, because a lagging replica may lack a rotation. */
  StoredToken latestOf(StoredToken stale) {
    StoredToken own = byId.getOrDefault(stale.id(), stale);
    return own.version() > stale.version() ? own : stale;
  }

  /** Returns whether a vote names a scoped token, and means no earlier holder of its name. */
  boolean isVoter(String id, Motion motion) {
    StoredToken token = byId.get(id);
    return token != null
        && motion.voters().contains(token.name())
        && !token.moves().excludes(motion, token.scope().orElseThrow(), this::isOfTeam);
  }

  private boolean isOfTeam(String name) {
    return byId.values().stream()
        .flatMap(it -> it.scope().stream())
        .anyMatch(it -> it.hasTeam() && it.owns(name));
  }
}
