package dev.mesh.langchain4j.release05;

import dev.mesh.langchain4j.release05.calls.SettingHashes;
import dev.mesh.task.steps.WrongVersion;
import dev.mesh.workflow.Steps;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;

/**
 * Finds swaps among the calls of one run that have the same {@link Question}. A deploy may change a
 * {@link Setting}, but no stored response may fit another call better than the call that got it.
 */
final class Swaps {
  private static final Map<Steps, Map<String, Swaps>> OF_RUNS =
      Collections.synchronizedMap(new WeakHashMap<>());

  /** A call that has got the response to another setting than its own. */
  private record Mismatch(SettingHashes own, SettingHashes stored) {}

  private final Set<Mismatch> mismatches = new HashSet<>();
  private int calls;

  private Swaps() {}

  static Swaps of(Steps run, String question) {
    return OF_RUNS
        .computeIfAbsent(run, it -> new HashMap<>())
        .computeIfAbsent(question, it -> new Swaps());
  }

  /** Stops a call whose response has gone to an earlier call. */
  void checkUnclaimed(SettingHashes own) {
    if (mismatches.stream().anyMatch(it -> Setting.fitsBetter(it.stored(), own, it.own()))) {
      throw swapped();
    }
  }

  /** Stops a call that has got the response of an earlier call, and warns of other differences. */
  void claim(SettingHashes own, SettingHashes stored, Steps run) {
    if (!own.equals(stored)) {
      if (mismatches.stream().anyMatch(it -> Setting.fitsBetter(stored, it.own(), own))) {
        throw swapped();
      }
      mismatches.add(new Mismatch(own, stored));
    }
    if (++calls > 1 && !mismatches.isEmpty()) {
      run.warn(
          "the handler asks the same question several times, and its prompts, parameters or tools differ from an earlier run, so a call may have got the results of another; keep the order of these calls, or pass the value that differs as an argument");
    }
  }

  private static WrongVersion swapped() {
    return new WrongVersion(
        "the handler asks the same question with several prompts, memories or tools, and in another order than an earlier run; keep that order, pass the value that differs as an argument, or mark a field that only counts or caches as transient; an exact kind tells such calls apart by their ids");
  }
}
