package dev.mesh.task.replay.history;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.EntryNames;
import java.util.function.BiConsumer;

/** Something that a handler can wait for. Its outcome is an entry of the history. */
public sealed interface Awaitable permits Awaitable.Event, Awaitable.Signal, StepWork {
  /** Returns the name of the entry with the result. */
  String entry();

  /** Returns the name of the call that waits for this alone. */
  default String call() {
    return entry();
  }

  /** A timer, a child or a predecessor. The ledger writes its outcome. */
  record Event(String entry) implements Awaitable {}

  /** The next signal of a name. It gets its number when the handler takes it. */
  final class Signal implements Awaitable {
    private final String name;

    private final SignalQueues queues;

    /**
     * Throws {@link IllegalArgumentException} if the stored value of an entry does not fit the type
     * with which the handler waits.
     */
    public BiConsumer<String, Bytes> check = (entry, value) -> {};

    /**
     * How many signals of this name come first, because they stand earlier in the same {@code all}.
     */
    public int ahead;

    private int number;

    /** Counts only the taken signals of the name, up to this one. */
    private int rank;

    private boolean hasReply;

    public Signal(String name, SignalQueues queues) {
      this.name = name;
      this.queues = queues;
    }

    @Override
    public String entry() {
      return EntryNames.signal(name, number > 0 ? number : queues.next(name, ahead));
    }

    @Override
    public String call() {
      return EntryNames.signal(name, isTaken() ? rank : queues.countTaken(name) + 1);
    }

    public boolean isTaken() {
      return number > 0;
    }

    public String name() {
      return name;
    }

    public boolean isFirst() {
      return rank == 1;
    }

    /** Returns true once, and only when the handler has taken the signal. */
    public boolean claimReply() {
      boolean isFree = number > 0 && !hasReply;
      hasReply = true;
      return isFree;
    }

    public void take() {
      if (!isTaken()) {
        number = queues.take(name);
        rank = queues.countTaken(name);
      }
    }
  }
}
