package dev.mesh.http.access;

import dev.mesh.http.api.Problem;
import java.util.Locale;
import java.util.stream.Stream;

/** The rights of a client. Each role includes the rights of the roles listed before it. */
public enum Role {
  /** Reads tasks, memory, locks, decisions and the state of the mesh. */
  READ,
  /**
   * Submits, claims and cancels tasks; writes to the shared memory; acquires locks; proposes
   * decisions and votes on them.
   */
  WORK,
  /** Manages peers, replication groups and tokens, and pauses kinds of tasks. */
  ADMIN;

  public String text() {
    return name().toLowerCase(Locale.ROOT);
  }

  public static Role parse(String text) {
    return Stream.of(values())
        .filter(role -> role.text().equals(text))
        .findFirst()
        .orElseThrow(() ->
            Problem.invalid("there is no role '%s'; use read, work or admin".formatted(text)));
  }
}
