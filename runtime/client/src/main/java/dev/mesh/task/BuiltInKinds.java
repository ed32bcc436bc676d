package dev.mesh.task;

import java.util.Optional;
import java.util.Set;
import org.apiguardian.api.API;

/** The kinds that every peer runs by itself. */
@API(status = API.Status.INTERNAL)
public final class BuiltInKinds {
  private static final Set<String> NAMES = Set.of("echo", "sleep", "sha256", "wordcount", "exec");

  private BuiltInKinds() {}

  public static boolean has(String kind) {
    return NAMES.contains(kind);
  }

  /** Returns the warning for a handler of this kind; empty if the name is free. */
  public static Optional<String> warningForHandler(String kind) {
    return Optional.of(kind)
        .filter(BuiltInKinds::has)
        .map(
            "'%s' is a built-in kind, so peers may run its tasks without your handler; choose another name"
                ::formatted);
  }
}
