package dev.mesh.task;

import java.util.Set;
import org.apiguardian.api.API;

/** The kinds that peers run by themselves. */
@API(status = API.Status.INTERNAL)
public final class BuiltInKinds {
  /** Waits for the task whose id is its payload, as a JSON text, and ends as that task does. */
  public static final String WINNER = "mesh.winner";

  private static final Set<String> NAMES =
      Set.of("echo", "sleep", "sha256", "wordcount", "exec", "agree", "notify");

  private BuiltInKinds() {}

  public static boolean has(String kind) {
    return NAMES.contains(kind);
  }
}
