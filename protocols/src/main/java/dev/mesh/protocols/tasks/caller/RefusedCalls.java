package dev.mesh.protocols.tasks.caller;

import dev.mesh.protocols.tasks.messages.Answer.Reason;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.ContentCall;
import dev.mesh.protocols.tasks.spec.TaskContent;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * The calls that a ledger has refused because their kind has used its share of the disk. They wait
 * apart from all other calls, so that a flood holds back no other kind. One call of each kind is
 * tried again from time to time; when the ledger takes that probe, the others follow.
 */
final class RefusedCalls {
  private static final long PROBE_EVERY_MILLIS = 50;

  /**
   * The calls by kind (with its tenant) and number. Signals have the empty kind, and each id that
   * is not free yet counts as a kind.
   */
  private final Map<String, NavigableMap<Long, Call>> byKind = new HashMap<>();

  /** The kinds of the probes that are under way, by their numbers. */
  private final Map<Long, String> probes = new HashMap<>();

  private long probeAt;

  void add(Call call, Reason reason, long now) {
    probeAt = byKind.isEmpty() ? now + PROBE_EVERY_MILLIS : probeAt;
    probes.remove(call.number());
    String kind =
        reason == Reason.ENDING && call instanceof Call.Submit it
            ? "/" + it.id()
            : taskIn(call).map(RefusedCalls::shareOf).orElse("");
    byKind.computeIfAbsent(kind, any -> new TreeMap<>()).put(call.number(), call);
  }

  private static Optional<TaskContent> taskIn(Call call) {
    if (call instanceof Call.Submit it) {
      return Optional.of(it.content());
    } else if (call instanceof ContentCall.SignalOrStart it) {
      return Optional.of(it.content());
    }
    return call instanceof ContentCall.Post it ? it.start() : Optional.empty();
  }

  private static String shareOf(TaskContent task) {
    return task.readKind() + task.readQueueing().tenant().map(it -> " " + it.name()).orElse("");
  }

  /** Passes on the oldest call of each kind that has no probe under way, if it is time. */
  void takeProbes(long now, Consumer<Call> send) {
    if (byKind.isEmpty() || now < probeAt) {
      return;
    }
    probeAt = now + PROBE_EVERY_MILLIS;
    byKind.forEach((kind, calls) -> {
      if (!probes.containsValue(kind)) {
        probes.put(calls.firstKey(), kind);
        send.accept(calls.pollFirstEntry().getValue());
      }
    });
    byKind.values().removeIf(Map::isEmpty);
  }

  /** Notes that the ledger had room for a call. Returns the calls that were waiting behind it. */
  Collection<Call> passed(long number) {
    String kind = probes.isEmpty() ? null : probes.remove(number);
    return kind == null || !byKind.containsKey(kind) ? List.of() : byKind.remove(kind).values();
  }

  /** Forgets a call, and returns it if it was waiting here. */
  Optional<Call> remove(long number) {
    probes.remove(number);
    Optional<Call> removed =
        byKind.values().stream().map(it -> it.remove(number)).filter(Objects::nonNull).findAny();
    byKind.values().removeIf(Map::isEmpty);
    return removed;
  }

  Stream<Call> all() {
    return byKind.values().stream().flatMap(calls -> calls.values().stream());
  }

  int size() {
    return byKind.isEmpty() ? 0 : byKind.values().stream().mapToInt(Map::size).sum();
  }
}
