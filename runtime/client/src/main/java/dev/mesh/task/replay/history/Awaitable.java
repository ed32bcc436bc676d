package dev.mesh.task.replay.history;

import dev.mesh.protocols.tasks.history.EntryNames;
import java.util.Map;

/** Something that a handler can wait for. Its outcome is an entry of the history. */
public sealed interface Awaitable permits Awaitable.Event, Awaitable.Signal, StepWork {
  /** Returns the name of the entry with the result. */
  String entry();

  /** A timer, a child or a predecessor. The ledger writes its outcome. */
  record Event(String entry) implements Awaitable {}

  /** The next signal of a name. It gets its number when the handler takes it. */
  final class Signal implements Awaitable {
    private final String name;

    /** How many signals of each name the run has taken. */
    private final Map<String, Integer> taken;

    private int number;
    private boolean hasReply;

    public Signal(String name, Map<String, Integer> taken) {
      this.name = name;
      this.taken = taken;
    }

    @Override
    public String entry() {
      return EntryNames.signal(name, number > 0 ? number : taken.getOrDefault(name, 0) + 1);
    }

    public String name() {
      return name;
    }

    public boolean isFirst() {
      return number == 1;
    }

    /** Returns true once, and only when the handler has taken the signal. */
    public boolean claimReply() {
      boolean isFree = number > 0 && !hasReply;
      hasReply = true;
      return isFree;
    }

    public void take() {
      number = number > 0 ? number : taken.merge(name, 1, Integer::sum);
    }
  }
}
