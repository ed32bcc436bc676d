package dev.mesh.http.access;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.http.api.Problem;
import dev.mesh.protocols.PeerId;
import dev.mesh.task.Tasks;
import dev.mesh.task.calls.BriefReads;
import dev.mesh.task.calls.NamedCalls;
import dev.mesh.wire.Refusal;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The sender of a request. The checks throw a {@link Problem} if the caller may not do something.
 *
 * @param name the name of the caller's token; empty if the caller may use any name
 * @param scope present if the token has a team, or is limited to kinds
 * @param tokenHash the hash of the token's first secret. It identifies the token, whose name a
 *     later token may get
 * @param key the name of the caller's certificate, if the caller has no token
 */
public record Caller(
    Optional<String> name,
    Role role,
    Optional<Scope> scope,
    Optional<String> tokenHash,
    Optional<String> key) {
  /** Any caller while security is off. */
  static final Caller TRUSTED = new Caller(Optional.empty(), Role.ADMIN);

  /** The caller of a route that needs no token. */
  public static final Caller ANONYMOUS = new Caller(Optional.empty(), Role.READ);

  /** The prefix of the namespaces that hold tokens and the state of agents. */
  private static final String INTERNAL = "mesh.";

  /**
   * The namespace in which the mesh records jobs and the starts of peers. All callers may read this
   * namespace.
   */
  private static final String RECORDS = "mesh";

  private static final int SHOWN_OF_SESSION = 8;

  /** Creates a caller without a scope. */
  public Caller(Optional<String> name, Role role) {
    this(name, role, Optional.empty(), Optional.empty(), Optional.empty());
  }

  /** Returns the caller who has a peer's certificate with this name. */
  public static Caller withKey(String name) {
    return new Caller(
        Optional.empty(), Role.ADMIN, Optional.empty(), Optional.empty(), Optional.of(name));
  }

  /** Returns the name that a task shows for its cancel, retry or repair by this caller. */
  public Optional<String> label() {
    return name.or(() -> key.map(it -> "the key " + it));
  }

  /** Returns the cancels and retries that leave this caller's {@link #label} on their tasks. */
  public NamedCalls callsTo(Tasks tasks) {
    return new NamedCalls(tasks, label());
  }

  public boolean has(Role needed) {
    return role.compareTo(needed) >= 0;
  }

  public void checkRole(Role needed) {
    if (!has(needed)) {
      throw Problem.forbidden(
          "this needs the role %s, and your token has the role %s; ask for one from 'mesh token add NAME --role %s'"
              .formatted(needed.text(), role.text(), needed.text()));
    }
  }

  /** Checks that the caller may use a namespace of the shared memory. */
  public void checkNamespace(String namespace, boolean isWrite) {
    if ((namespace.startsWith(INTERNAL) || (isWrite && namespace.equals(RECORDS)))
        && !has(Role.ADMIN)) {
      throw Problem.forbidden(
          "the namespace '%s' belongs to the mesh; use one that does not begin with 'mesh'"
              .formatted(namespace));
    }
  }

  /** Returns the prefix of the namespaces that the caller may not read; empty for an admin. */
  public Optional<String> hiddenNamespaces() {
    return has(Role.ADMIN) ? Optional.empty() : Optional.of(INTERNAL);
  }

  /**
   * Returns the name under which the caller votes, claims tasks or sends messages. This is the name
   * of the caller's token, or {@code stated} if the caller may use any name.
   */
  public Optional<String> actingAs(Optional<String> stated) {
    if (name.isPresent() && stated.isPresent() && !name.equals(stated)) {
      throw Problem.forbidden(
              "your token has the name '%s', so you cannot act as '%s'; leave the name out"
                  .formatted(name.get(), stated.get()))
          .about(Refusal.NAME);
    }
    return name.or(() -> stated);
  }

  /**
   * Checks that a fencing token was awarded to this caller. The fencing token alone proves nothing,
   * because every reader of the task can see it.
   */
  public CompletionStage<Void> checkHolds(Tasks tasks, String id, long token) {
    if (name.isEmpty()) {
      return CompletableFuture.completedStage(null);
    }
    return BriefReads.glance(tasks, id)
        .handle((task, failure) -> {
          if (failure != null) {
            Problem problem = Problem.of(failure);
            // A scoped token must not learn which tasks of others exist.
            boolean isForeign = scope.filter(it -> !it.owns(id)).isPresent();
            throw isForeign && problem.isAboutAbsence() ? notHeld(id, token) : problem;
          } else if (task.stale()) {
            throw new Problem(503, "read-only", "this peer reaches no majority; ask another peer");
          } else if (task.token() != token
              || !task.peer().map(PeerId::value).equals(name)
              || scope.filter(it -> !it.mayClaim(task.kind())).isPresent()) {
            throw notHeld(id, token);
          }
          return null;
        });
  }

  private Problem notHeld(String id, long token) {
    return new Problem(
        409,
        "conflict",
        "'%s' does not hold task '%s' with the token %d; drop your work on it"
            .formatted(name.orElseThrow(), id, token));
  }

  /**
   * Shortens the ids of sessions in an answer, except for admins. Anyone who knows a session's full
   * id can act as the session's owner.
   */
  public <T extends JsonNode> T hideSessions(T answer) {
    if (!has(Role.ADMIN)) {
      for (JsonNode parent : answer.findParents("session")) {
        ((ObjectNode) parent)
            .put("session", parent.path("session").asText().substring(0, SHOWN_OF_SESSION) + "...");
      }
    }
    return answer;
  }
}
