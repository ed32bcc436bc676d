package dev.mesh.testkit.workflow;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.json.JsonValues;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.EntryNames;
import dev.mesh.task.json.runs.Claiming.Entry;
import dev.mesh.testkit.workflow.DryRun.Finding;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;

/** Checks the stored values that a handler has not come to in its {@link DryRun}. Thread-safe. */
final class UnreadValues {
  static final String PAYLOAD = "";

  private static final Set<Bytes> NOTHING = Set.of(Bytes.EMPTY, Bytes.utf8("null"));

  private final Map<String, BiConsumer<String, Bytes>> checks = new ConcurrentHashMap<>();
  private final Set<String> read = ConcurrentHashMap.newKeySet();

  void noteType(String entry, BiConsumer<String, Bytes> check) {
    checks.put(keyOf(entry), check);
  }

  void noteRead(String entry) {
    read.add(entry);
  }

  /** All signals of a name share the type that the handler has named last. */
  private static String keyOf(String entry) {
    return EntryKind.SIGNAL.matches(entry)
        ? EntryNames.signal(EntryNames.signalOf(entry), 1)
        : entry;
  }

  /** Returns the first value that does not fit its type, or else the first one without a type. */
  Optional<Finding> check(List<Entry> entries) {
    Set<String> names = entries.stream().map(Entry::name).collect(Collectors.toSet());
    Optional<Finding> unknown = Optional.empty();
    for (Entry entry : entries) {
      String name = entry.name();
      if (read.contains(name)
          || !isForHandler(name)
          || names.contains(EntryKind.FAILED.entry(name))
          || names.contains(EntryKind.ASIDE.entry(name))) {
        continue;
      }
      BiConsumer<String, Bytes> check = checks.get(keyOf(name));
      if (check != null) {
        try {
          check.accept(name, entry.value());
        } catch (IllegalArgumentException e) {
          return Finding.stop("the handler cannot use '%s': %s".formatted(name, e.getMessage()));
        }
      } else if (unknown.isEmpty()
          && (EntryKind.SIGNAL.matches(name) || !NOTHING.contains(entry.value()))) {
        unknown =
            Finding.doubt(
                "the handler has not read %s yet, and has named no type for it"
                    .formatted(describe(name)));
      }
    }
    return unknown.or(() -> openCheckpoint(entries, names));
  }

  /** Only the work of a step names the type of its checkpoint. */
  private static Optional<Finding> openCheckpoint(List<Entry> entries, Set<String> names) {
    return entries.stream()
        .filter(it -> EntryKind.CHECKPOINTS.matches(it.name()))
        .flatMap(it -> JsonValues.read(it.value(), JsonNode.class).propertyStream())
        .map(Map.Entry::getKey)
        .filter(it -> !names.contains(it) && !names.contains(EntryKind.FAILED.entry(it)))
        .findFirst()
        .flatMap(it ->
            Finding.doubt("only the work of step '%s' can read its checkpoint".formatted(it)));
  }

  private static boolean isForHandler(String name) {
    EntryKind kind = EntryKind.of(name);
    return kind == EntryKind.KEY || (kind.has(EntryKind.Trait.VALUE) && !name.startsWith("mesh."));
  }

  private static String describe(String name) {
    if (name.equals(PAYLOAD)) {
      return "its payload";
    }
    return EntryKind.KEY.matches(name) ? "the state of its key" : "'%s'".formatted(name);
  }
}
