package dev.mesh.cli.job;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.cli.client.Console;
import java.util.HashSet;
import java.util.Set;

/**
 * Tells the user, once for each kind, that no peer can run a task. The task goes on waiting,
 * because a peer or a worker outside the mesh may still come. Thread-safe.
 */
public final class UnhandledKinds {
  private static final int MAX_KINDS = 20;

  private final Console console;
  private final Set<String> told = new HashSet<>();

  public UnhandledKinds(Console console) {
    this.console = console;
  }

  /** Looks at the reason why a task waits; the texts are those of {@code Candidate.whyNone}. */
  public synchronized void check(JsonNode task) {
    String why = task.path("why").asText();
    String kind = task.path("kind").asText();
    boolean lacksHandler = why.contains("has a handler for kind");
    if ((lacksHandler || why.startsWith("no peer with a handler"))
        && told.size() < MAX_KINDS
        && told.add(kind)) {
      String remedy = lacksHandler && kind.equals("exec") ? "; start a peer with --allow-exec" : "";
      console.report("mesh: task %s waits: %s%s".formatted(task.path("id").asText(), why, remedy));
    }
  }
}
