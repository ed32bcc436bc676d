package dev.mesh.task.failure;

import java.util.Map;
import java.util.stream.Collectors;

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

  private static final Map<String, String> BY_STORED =
      MOVED.keySet().stream().collect(Collectors.toMap(MOVED::get, it -> it));

  private StoredNames() {}

  static String of(Class<?> type) {
    return MOVED.getOrDefault(type.getName(), type.getName());
  }

  static String presentName(String stored) {
    return BY_STORED.getOrDefault(stored, stored);
  }
}
