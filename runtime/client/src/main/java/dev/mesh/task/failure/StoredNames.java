package dev.mesh.task.failure;

import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The names of classes in entries. The engine's own exceptions can be causes of a stored failure,
 * so they keep the names that workers of 0.5 know.
 */
final class StoredNames {
  private static final String ENGINE = "dev.mesh.task.replay.";

  /** The stored name of each such class, by its present name. */
  static final Map<String, String> MOVED =
      Map.of(
          ENGINE + "history.UnstoredFailure", ENGINE + "UnstoredFailure",
          ENGINE + "history.RunEnd$Left", ENGINE + "RunEnd$Left",
          ENGINE + "flow.StepRunner$UnusableResult", ENGINE + "StepRunner$UnusableResult");

  /** The same for the adapter for LangChain4j, whose jar may be missing, or be that of 0.5. */
  private static final Map<String, String> OF_ADAPTER =
      Stream.of("ControlFlow$Shielded", "ControlFlow$ForHandler", "StoredForms$ChangesOfStep")
          .collect(
              Collectors.toMap(
                  "dev.mesh.langchain4j.release05."::concat, "dev.mesh.langchain4j."::concat));

  private static final Map<String, String> BY_STORED =
      Stream.concat(MOVED.entrySet().stream(), OF_ADAPTER.entrySet().stream())
          .collect(Collectors.toMap(Map.Entry::getValue, Map.Entry::getKey));

  private StoredNames() {}

  static String of(Class<?> type) {
    String name = type.getName();
    return MOVED.getOrDefault(name, OF_ADAPTER.getOrDefault(name, name));
  }

  /** Returns the names that a stored class may have now, the likelier first. */
  static List<String> presentNames(String stored) {
    return BY_STORED.containsKey(stored) ? List.of(BY_STORED.get(stored), stored) : List.of(stored);
  }
}
