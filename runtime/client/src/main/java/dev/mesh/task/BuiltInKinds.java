package dev.mesh.task;

import java.util.Set;
import org.apiguardian.api.API;

/** The kinds that peers run by themselves. */
@API(status = API.Status.INTERNAL)
public final class BuiltInKinds {
  private static final Set<String> NAMES =
      Set.of("echo", "sleep", "sha256", "wordcount", "exec", "agree", "notify");

  private BuiltInKinds() {}

  public static boolean has(String kind) {
    return NAMES.contains(kind);
  }
}
