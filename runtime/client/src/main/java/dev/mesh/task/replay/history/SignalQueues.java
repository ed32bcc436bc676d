package dev.mesh.task.replay.history;

import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.EntryNames;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.Requests;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** The signals of each name, and how far a run has read them. Used by one thread at a time. */
public final class SignalQueues {
  /** How many signals of a name the run has taken, and the number of the last one. */
  private record Progress(int count, int last) {
    static final Progress NONE = new Progress(0, 0);
  }

  private final Map<String, Progress> taken = new HashMap<>();
  private final Set<String> aside = new HashSet<>();

  /** The entry {@code sent:} of each signal that has one. */
  private final Map<String, HistoryEntry> senders = new HashMap<>();

  private Optional<HistoryEntry> lastSender = Optional.empty();

  /** Learns of the next entry in the ledger's order. */
  void see(HistoryEntry entry) {
    if (EntryKind.ASIDE.matches(entry.name())) {
      setAside(EntryKind.ASIDE.subjectOf(entry.name()));
    } else if (EntryKind.SIGNAL.matches(entry.name())) {
      lastSender.ifPresent(it -> senders.put(entry.name(), it));
    }
    lastSender = Optional.of(entry).filter(it -> EntryKind.SENT.matches(it.name()));
  }

  public void setAside(String signal) {
    aside.add(signal);
  }

  public boolean isAside(String signal) {
    return aside.contains(signal);
  }

  /** Returns the number of the next signal, after so many that are neither taken nor aside. */
  int next(String name, int ahead) {
    int number = taken.getOrDefault(name, Progress.NONE).last();
    for (int i = 0; i <= ahead; i++) {
      number = after(name, number);
    }
    return number;
  }

  private int after(String name, int number) {
    int next = number + 1;
    while (isAside(EntryNames.signal(name, next))) {
      next++;
    }
    return next;
  }

  /** Returns the signal that stands in for one that is aside, and any other entry as it is. */
  String standIn(String entry) {
    if (!isAside(entry)) {
      return entry;
    }
    String name = EntryNames.signalOf(entry);
    int number =
        entry.equals(EntryNames.signal(name, 1))
            ? 1
            : Integer.parseInt(entry.substring(entry.lastIndexOf(':') + 1));
    return EntryNames.signal(name, after(name, number));
  }

  int countTaken(String name) {
    return taken.getOrDefault(name, Progress.NONE).count();
  }

  /** Takes the next signal of a name, and returns its number. */
  int take(String name) {
    int number = next(name, 0);
    taken.put(name, new Progress(countTaken(name) + 1, number));
    return number;
  }

  /** Returns the entry of the last signal of each name that the run has taken. */
  public List<String> lastTaken() {
    return taken.keySet().stream().flatMap(it -> lastTaken(it).stream()).toList();
  }

  public Optional<String> lastTaken(String name) {
    return Optional.ofNullable(taken.get(name)).map(it -> EntryNames.signal(name, it.last()));
  }

  public Map<String, String> headersOf(String signal) {
    return senders.containsKey(signal) ? Requests.headersIn(senders.get(signal)).all() : Map.of();
  }
}
