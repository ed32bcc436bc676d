package dev.mesh.persistence.machine.journal;

import dev.mesh.persistence.machine.GroupView;
import dev.mesh.persistence.machine.journal.CommitOrder.Run;
import dev.mesh.persistence.machine.journal.JournalQuery.CommittedEvent;
import dev.mesh.persistence.machine.journal.JournalQuery.SlicesPage;
import dev.mesh.protocols.Bytes;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.LongFunction;
import java.util.function.Predicate;

/**
 * Reads one page of the events that match a {@link JournalQuery.Slices} or {@link
 * JournalQuery.Tagged} query, in {@link CommitOrder}.
 */
final class SlicesScan {
  /**
   * The maximum number of runs (appends) read for one page. Limits the work of a query that matches
   * few events.
   */
  private static final int MAX_RUNS = 4096;

  private final GroupView view;
  private final long after;
  private final int maxBytes;
  private final Predicate<String> isWantedId;
  private final List<CommittedEvent> events = new ArrayList<>();
  private int bytes;
  private int runs;
  private long through;

  SlicesScan(GroupView view, long after, int maxBytes, Predicate<String> isWantedId) {
    this.view = view;
    this.after = after;
    this.maxBytes = maxBytes;
    this.isWantedId = isWantedId;
    this.through = after;
  }

  /**
   * Reads the page.
   *
   * @param keyOfRun gives the key of the run that ends at a commit number
   */
  SlicesPage page(LongFunction<byte[]> keyOfRun) {
    long last = CommitOrder.lastIn(view);
    Optional<Long> restoredTo = CommitOrder.beforeGap(view, after);
    if (restoredTo.isPresent()) {
      return new SlicesPage(after, last, List.of(), restoredTo);
    }
    boolean[] ended = {true};
    view.scan(
        keyOfRun.apply(after + 1),
        keyOfRun.apply(Long.MAX_VALUE),
        (key, value) -> {
          ended[0] = runs++ < MAX_RUNS && addRun(Run.decode(key, value));
          return ended[0];
        });
    return new SlicesPage(
        ended[0] ? Math.max(last, through) : through, last, events, Optional.empty());
  }

  /** Adds a run if it matches. Returns false if the page is full. */
  private boolean addRun(Run run) {
    if (isWantedId.test(run.persistenceId()) && !addEvents(run)) {
      return false;
    }
    through = run.lastNumber();
    return true;
  }

  /** Adds the events of a run that are not deleted. Returns false if the page is full. */
  private boolean addEvents(Run run) {
    String id = run.persistenceId();
    long firstNumber = Math.max(run.firstNumber(), after + 1);
    long firstSeqNr = run.firstSeqNr() + firstNumber - run.firstNumber();
    boolean[] fits = {true};
    view.scan(
        JournalKeys.event(id, firstSeqNr),
        JournalKeys.event(id, run.firstSeqNr() + run.count()),
        (key, row) -> {
          long seqNr = JournalKeys.seqNrOfEvent(key);
          fits[0] = add(run.firstNumber() + seqNr - run.firstSeqNr(), id, seqNr, row);
          return fits[0];
        });
    return fits[0];
  }

  private boolean add(long number, String id, long seqNr, Bytes row) {
    bytes += row.length() + id.length();
    if (!events.isEmpty() && bytes > maxBytes) {
      return false;
    }
    events.add(new CommittedEvent(number, id, seqNr, row));
    through = number;
    return true;
  }
}
