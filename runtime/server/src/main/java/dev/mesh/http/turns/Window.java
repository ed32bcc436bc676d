package dev.mesh.http.turns;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The turns of one team. They start in the order of their arrival, as long as the running ones
 * weigh at most {@link #SIZE} together. Thread-safe.
 */
final class Window<T> {
  static final int SIZE = 32;

  private final Map<T, Integer> waiting = new LinkedHashMap<>();
  private final Map<T, Integer> running = new HashMap<>();
  private int runningWeight;

  /** Adds a turn, and returns whether it starts now. A turn that is too heavy runs alone. */
  synchronized boolean add(T turn, long weight) {
    waiting.put(turn, (int) Math.min(weight, SIZE));
    return !startNext().isEmpty();
  }

  /** Removes a turn if it runs or waits, and returns the turns that start now. */
  synchronized List<T> remove(T turn) {
    runningWeight -= running.getOrDefault(turn, 0);
    running.remove(turn);
    waiting.remove(turn);
    return startNext();
  }

  private List<T> startNext() {
    List<T> started = new ArrayList<>();
    for (Map.Entry<T, Integer> next : waiting.entrySet()) {
      if (runningWeight + next.getValue() > SIZE) {
        break;
      }
      runningWeight += next.getValue();
      running.put(next.getKey(), next.getValue());
      started.add(next.getKey());
    }
    started.forEach(waiting::remove);
    return started;
  }
}
