package dev.mesh.protocols.tasks.activity;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;

/**
 * The programs outside the mesh that have asked a leader for tasks in the last minute. Such a
 * program still counts as a worker between two of its claims. Not thread-safe.
 */
public final class RecentClaims {
  /** The most programs remembered; beyond this, the one that asked longest ago is dropped. */
  private static final int MAX_PROGRAMS = 1_000;

  private record Program(String name, Set<String> kinds) {}

  /** The time of each program's latest claim, oldest first. */
  private final Map<Program, Long> latest = new LinkedHashMap<>();

  public void add(String name, Set<String> kinds, long now) {
    Program program = new Program(name, kinds);
    latest.remove(program);
    latest.put(program, now);
    if (latest.size() > MAX_PROGRAMS) {
      latest.remove(latest.keySet().iterator().next());
    }
  }

  /** Visits each program's name with the kinds that the program has asked for. */
  public void forEach(long now, BiConsumer<String, Set<String>> visitor) {
    latest.values().removeIf(at -> now - at > Minute.MILLIS);
    latest.keySet().forEach(it -> visitor.accept(it.name(), it.kinds()));
  }

  /** Returns whether a program has asked for tasks of a kind. */
  public boolean has(String kind, long now) {
    return latest.entrySet().stream()
        .anyMatch(it -> now - it.getValue() <= Minute.MILLIS && it.getKey().kinds().contains(kind));
  }
}
