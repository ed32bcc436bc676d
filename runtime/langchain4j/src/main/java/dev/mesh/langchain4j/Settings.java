package dev.mesh.langchain4j;

import dev.langchain4j.data.message.SystemMessage;
import dev.langchain4j.data.message.UserMessage;
import dev.langchain4j.model.chat.request.ChatRequest;
import dev.mesh.task.steps.WrongVersion;
import dev.mesh.workflow.Steps;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;

/**
 * Finds swaps among the calls of one run that have the same {@link Question}. Such calls may differ
 * in their <i>setting</i>: prompts, earlier messages, parameters and the values in tools. A deploy
 * may change a setting, but no call may have the setting whose response another call has got.
 */
final class Settings {
  private static final Map<Steps, Settings> OF_RUNS =
      Collections.synchronizedMap(new WeakHashMap<>());

  /** The settings whose responses other calls have got. */
  private final Set<String> displaced = new HashSet<>();

  /** The settings of these other calls. */
  private final Set<String> changed = new HashSet<>();

  private Settings() {}

  static Settings of(Steps run) {
    return OF_RUNS.computeIfAbsent(run, it -> new Settings());
  }

  static String hashOf(ChatRequest request, List<Object> tools) {
    List<?> prompts =
        request.messages().stream()
            .filter(it -> it instanceof SystemMessage || it instanceof UserMessage)
            .toList();
    List<String> inTools =
        tools.stream().map(it -> Question.hashOf(Contents.constantsOf(it))).sorted().toList();
    String call = Invocation.current().map(it -> it.question() + it.parameters()).orElse("");
    return Question.hashOf(List.of(call, prompts, inTools));
  }

  /** Stops a call whose response has gone to another call. */
  void checkUnclaimed(String own) {
    if (displaced.contains(own)) {
      throw swapped();
    }
  }

  /** Notes that a call has got the response to a stored setting. */
  void claim(String own, String stored) {
    if (own.equals(stored)) {
      return;
    }
    displaced.add(stored);
    changed.add(own);
    if (changed.contains(stored)) {
      throw swapped();
    }
  }

  private static WrongVersion swapped() {
    return new WrongVersion(
        "the handler asks the same question with several prompts, memories or tools, and in another order than an earlier run; keep that order, or pass the value that differs as an argument");
  }
}
