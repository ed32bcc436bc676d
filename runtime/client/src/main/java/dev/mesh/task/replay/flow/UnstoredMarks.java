package dev.mesh.task.replay.flow;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.SetAside;
import dev.mesh.task.replay.history.Awaitable;
import dev.mesh.task.replay.history.RunHistory;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The entries that say which signals a run has taken or set aside, and which calls stand. Each is
 * stored when the handler goes on. Used by one thread at a time.
 */
public final class UnstoredMarks {

  /** The value of the mark of a signal that the handler could not read, and has gone on from. */
  private static final Bytes SKIPPED = Bytes.utf8("skipped");

  private final RunHistory history;
  private final Map<String, Bytes> unstored = new LinkedHashMap<>();
  private final List<String> standing = new ArrayList<>();

  UnstoredMarks(RunHistory history) {
    this.history = history;
  }

  /** Meets the mark of a taken signal, and returns whether that mark is new. */
  boolean meet(Awaitable.Signal signal) {
    String mark = EntryKind.TAKEN.entry(signal.entry());
    history.replayMark(signal.name(), mark);
    return !history.has(mark) && !unstored.containsKey(mark);
  }

  void add(Awaitable.Signal signal) {
    unstored.put(EntryKind.TAKEN.entry(signal.entry()), Bytes.EMPTY);
  }

  /**
   * Sets a present signal aside if no run has acted on it, and its value does not fit. Returns
   * whether it has done so.
   */
  boolean setAsideIfUnfit(Awaitable awaitable) {
    String entry = awaitable.entry();
    if (!(awaitable instanceof Awaitable.Signal signal) || signal.isTaken() || isMarked(entry)) {
      return false;
    }
    try {
      history.find(entry).ifPresent(it -> signal.check.accept(entry, it.value()));
      return false;
    } catch (IllegalArgumentException e) {
      history.signals.setAside(entry);
      unstored.put(EntryKind.ASIDE.entry(entry), shortened(String.valueOf(e.getMessage())));
      return true;
    }
  }

  private boolean isMarked(String signal) {
    return Stream.of(EntryKind.TAKEN, EntryKind.HEARD, EntryKind.REPLY, EntryKind.REJECTED)
        .anyMatch(it -> history.has(it.entry(signal)));
  }

  /** Cuts the reason for a sender between two characters. */
  public static Bytes shortened(String reason) {
    ByteBuffer bytes = ByteBuffer.allocate(SetAside.MAX_REASON_BYTES);
    StandardCharsets.UTF_8.newEncoder().encode(CharBuffer.wrap(reason), bytes, true);
    return Bytes.wrap(Arrays.copyOf(bytes.array(), bytes.position()));
  }

  /** Notes that the handler could not read a taken signal, so that later code skips it too. */
  public void skip(Awaitable signal) {
    unstored.replace(EntryKind.TAKEN.entry(signal.entry()), SKIPPED);
  }

  public boolean wasSkipped(Awaitable signal) {
    return history
        .find(EntryKind.TAKEN.entry(signal.entry()))
        .filter(it -> it.value().equals(SKIPPED))
        .isPresent();
  }

  /** Returns whether the handler has taken a signal that the history has no mark of. */
  public boolean hasUnstoredTake() {
    return unstored.keySet().stream().anyMatch(EntryKind.TAKEN::matches);
  }

  public void addStanding(List<String> calls) {
    standing.addAll(calls);
  }

  void store() throws InterruptedException {
    for (Map.Entry<String, Bytes> mark : unstored.entrySet()) {
      history.store(mark.getKey(), mark.getValue());
    }
    unstored.clear();
    for (String call : standing) {
      history.store(EntryKind.STANDS.entry(call), Bytes.EMPTY);
    }
    standing.clear();
  }
}
