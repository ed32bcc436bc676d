package dev.mesh.langchain4j.release05;

import dev.langchain4j.data.message.SystemMessage;
import dev.langchain4j.data.message.UserMessage;
import dev.langchain4j.model.chat.request.ChatRequest;
import dev.mesh.langchain4j.release05.calls.SettingHashes;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * Hashes all that may tell calls with one {@link Question} apart: prompts, earlier messages, and
 * the values in arguments, parameters and tools. Each of the nearest values has its own hash, so
 * that a value that differs in each run hides no other one.
 */
final class Setting {
  private static final int MAX_SINGLE_VALUES = 24;

  private Setting() {}

  static SettingHashes of(ChatRequest request, Map<String, Object> roots) {
    List<?> prompts =
        request.messages().stream()
            .filter(it -> it instanceof SystemMessage || it instanceof UserMessage)
            .toList();
    Holders holders = Holders.withShared(roots);
    holders.leaves.sort(
        Comparator.comparingInt((Holders.Leaf it) -> it.path().length())
            .thenComparing(Holders.Leaf::path)
            .thenComparing(it -> it.value().toString()));
    Set<String> values = new TreeSet<>(Set.of(hashOf(prompts)));
    Set<String> flags = new TreeSet<>();
    List<String> further = new ArrayList<>();
    List<String> rest = new ArrayList<>();
    for (Holders.Leaf leaf : holders.leaves) {
      String text = leaf.path() + "=" + leaf.value();
      if (!leaf.isData()) {
        rest.add(text);
      } else if (values.size() + flags.size() >= MAX_SINGLE_VALUES) {
        further.add(text);
      } else {
        boolean isFlag = leaf.value() instanceof Boolean || leaf.value() instanceof Enum;
        (isFlag ? flags : values).add(hashOf(text));
      }
    }
    if (!further.isEmpty()) {
      values.add(hashOf(further));
    }
    // Values beyond the budget may differ, so no other setting equals this one.
    return new SettingHashes(values, flags, hashOf(holders.isWhole() ? rest : UUID.randomUUID()));
  }

  private static String hashOf(Object value) {
    return Question.hashOf(value).substring(0, 8);
  }

  /** Returns whether one call has all of a stored setting that another call has, and more. */
  static boolean fitsBetter(SettingHashes stored, SettingHashes one, SettingHashes other) {
    Set<String> ofOne = common(stored.values(), one.values());
    Set<String> ofOther = common(stored.values(), other.values());
    return ofOne.equals(ofOther)
        ? hasMore(common(stored.flags(), one.flags()), common(stored.flags(), other.flags()))
        : hasMore(ofOne, ofOther);
  }

  private static Set<String> common(Set<String> one, Set<String> other) {
    return one.stream().filter(other::contains).collect(Collectors.toSet());
  }

  private static boolean hasMore(Set<String> one, Set<String> other) {
    return one.size() > other.size() && one.containsAll(other);
  }
}
