package dev.mesh.protocols.tasks.belongings;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.ledger.Continuation;
import dev.mesh.protocols.tasks.ledger.Steps.Step;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The oracle's model of one task, from its start until its id is free again. */
final class Life {
  /** A chunk that readers must show. */
  record Chunk(String step, long token, Bytes data) {}

  final String id;
  final String kind;
  final Map<String, String> tags;
  Bytes payload;
  Optional<End> end = Optional.empty();
  Optional<Bytes> state = Optional.empty();

  /** The handler's entries, oldest first. The start of a timer or a child has no value here. */
  final Map<String, Bytes> entries = new LinkedHashMap<>();

  /** The values of the signals. The text of each is its request id. */
  final List<Bytes> signals = new ArrayList<>();

  final Set<String> requests = new LinkedHashSet<>();

  /** The replies, oldest first. Each begins with its request id and a space. */
  final List<String> replies = new ArrayList<>();

  /** The text from before the task has continued as new, and the text since. */
  private final List<Chunk> earlierText = new ArrayList<>();

  private final List<Chunk> text = new ArrayList<>();
  private final Set<Chunk> emitted = new HashSet<>();

  /** The latest fencing token, and the latest one that a repair has stopped. */
  long token;

  long stoppedToken;

  /** The shortest retention that has counted since the end. */
  long retention;

  boolean hasOwnRetention;

  /** When the end was applied. A stalled log does that long after the leader's decision. */
  long endAppliedAt;

  /** Whether the whole record was dropped, so that at most previews are left. */
  boolean isDropped;

  Life(String id, String kind, Map<String, String> tags, Bytes payload) {
    this.id = id;
    this.kind = kind;
    this.tags = new TreeMap<>(tags);
    this.payload = payload;
  }

  /** Returns the entry of a signal; the first has the index 0. */
  static String signal(int index) {
    return index == 0 ? "signal:ask" : "signal:ask:" + (index + 1);
  }

  int indexOf(String signal) {
    return IntStream.range(0, signals.size())
        .filter(it -> signal(it).equals(signal))
        .findFirst()
        .orElseThrow();
  }

  boolean isOpen() {
    return end.isEmpty();
  }

  boolean is(Status status) {
    return end.filter(it -> it.status() == status).isPresent();
  }

  /** Returns the entries of a history in the form of {@link #entries}. */
  static Map<String, Bytes> entriesOf(List<Step> history) {
    Map<String, Bytes> all = new LinkedHashMap<>();
    for (Step step : history) {
      String prefix = step.name().substring(0, step.name().indexOf(':') + 1);
      if (List.of("", "start:", "taken:", "reply:", "failed:", "cancelled:").contains(prefix)) {
        all.put(step.name(), prefix.equals("start:") ? Bytes.EMPTY : step.result());
      }
    }
    return all;
  }

  // ---- text

  List<Bytes> text() {
    return Stream.concat(earlierText.stream(), text.stream()).map(Chunk::data).toList();
  }

  /** Adds a chunk, and returns whether the chunk is new. */
  boolean emit(Chunk chunk) {
    boolean isNew = emitted.add(chunk);
    if (isNew) {
      keepOnly(chunk.step(), chunk.token());
      text.add(chunk);
    }
    return isNew;
  }

  /** Withdraws what other runs have emitted in a step. */
  void keepOnly(String step, long run) {
    text.removeIf(it -> it.step().equals(step) && it.token() != run);
  }

  void continueAsNew(long run, Continuation next) {
    keepOnly("", run);
    earlierText.addAll(text);
    text.clear();
    entries.clear();
    next.lastTaken().forEach(it -> signals.subList(0, indexOf(it) + 1).clear());
    payload = next.payload();
  }

  /** Takes over from the ended task whose id a signal has started again. */
  void follow(Life ended) {
    ended.keepOnly("", ended.token);
    requests.addAll(ended.requests);
    replies.addAll(ended.replies);
    earlierText.addAll(ended.earlierText);
    earlierText.addAll(ended.text);
  }

  // ---- repairs

  /** Returns the step, child or signal of an entry. */
  static String callOf(String entry) {
    return entry
        .replaceFirst("^start:retry:(.*):1$", "$1")
        .replaceFirst("^(start|taken|failed):", "");
  }

  /** Forgets a call and all later ones, and returns these calls. */
  List<String> cut(String call) {
    List<String> gone =
        entries.keySet().stream()
            .dropWhile(it -> !call.isEmpty() && !callOf(it).equals(call))
            .toList();
    assertTrue(call.isEmpty() || !gone.isEmpty(), () -> id + " has no " + call);
    gone.forEach(entries::remove);
    text.removeIf(it -> !entries.containsKey(it.step()));
    return gone.stream()
        .map(Life::callOf)
        .filter(it -> !it.equals("cancelled:"))
        .distinct()
        .toList();
  }

  Life copy(String other) {
    Life copy = new Life(other, kind, tags, payload);
    copy.state = state;
    copy.entries.putAll(entries);
    copy.signals.addAll(signals);
    copy.requests.addAll(requests);
    return copy;
  }
}
