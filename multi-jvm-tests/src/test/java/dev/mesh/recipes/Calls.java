package dev.mesh.recipes;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.task.PermanentFailure;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Stands for another system: records its calls, and lets a test disturb them. */
final class Calls {
  final List<String> made = new ArrayList<>();
  private final Map<String, Runnable> faults = new HashMap<>();
  private final List<String> keys = new ArrayList<>();

  /** Returns k1 for the first idempotency key that it gets, k2 for the second, and so on. */
  String nameOf(String key) {
    if (!keys.contains(key)) {
      keys.add(key);
    }
    return "k" + (keys.indexOf(key) + 1);
  }

  /** Records a call. Its fault comes afterwards, as when only the answer is lost. */
  void make(String call) {
    made.add(call);
    faults.getOrDefault(call, () -> {}).run();
  }

  void during(String call, Runnable fault) {
    faults.put(call, fault);
  }

  void failOnce(String call) {
    during(
        call,
        () -> {
          faults.remove(call);
          throw new IllegalStateException("no answer");
        });
  }

  void refuse(String call) {
    during(
        call,
        () -> {
          throw new PermanentFailure("refused");
        });
  }

  void assertMade(String... expected) {
    assertEquals(List.of(expected), made);
  }
}
