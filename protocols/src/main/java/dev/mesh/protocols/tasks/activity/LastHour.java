package dev.mesh.protocols.tasks.activity;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.spec.Stamp;
import java.util.ArrayList;
import java.util.List;

/**
 * The latest {@link Minute}s of one kind in one ledger. They follow from the log alone, so they
 * survive restarts and changes of the leader. Times are those of the steady clock, see {@link
 * Stamp}. Not thread-safe.
 */
public final class LastHour {
  public static final int MINUTES = 60;

  /** The minutes in which something has happened, oldest first. */
  private final List<Minute> minutes = new ArrayList<>(1);

  /** The time of the first event. */
  private long since;

  /** Records a task that is submitted, or that is run again after its failure. */
  public void opened(long now) {
    add(new Minute(now / Minute.MILLIS, 1, 0, 0, 0, 0, 0), now);
  }

  /** Records the end of a task. Its run time is that of its last run. */
  public void ended(End end, long now) {
    long completed = end.status() == Status.COMPLETED ? 1 : 0;
    long failed = end.status() == Status.FAILED ? 1 : 0;
    long runs = end.startedAt() == 0 ? 0 : 1;
    long millis = runs * Math.max(0, end.at() - end.startedAt()); // read from two peers' clocks
    add(new Minute(now / Minute.MILLIS, -1, completed, failed, runs, millis, millis), now);
  }

  private void add(Minute event, long now) {
    int last = minutes.size() - 1;
    if (last >= 0 && minutes.get(last).number() >= event.number()) {
      minutes.set(last, minutes.get(last).plus(event));
    } else {
      since = last < 0 ? now : since;
      minutes.removeIf(it -> it.number() <= event.number() - MINUTES);
      minutes.add(event);
    }
  }

  /** Returns the activity of the kind, with the times of the wall clock. */
  public KindActivity report(String kind, long open, List<KindWorker> workers, Stamp now) {
    long shift = Math.round((double) now.offset() / Minute.MILLIS);
    return new KindActivity(
        kind,
        open,
        minutes.isEmpty() ? now.wall() : since + now.offset(),
        now.wall(),
        minutes.stream().map(it -> Minute.quiet(it.number() + shift).plus(it)).toList(),
        workers);
  }

  public void writeTo(BinaryWriter out) {
    out.i64(since).list(minutes, Minute::writeTo);
  }

  /** Reads what {@link #writeTo} has written into this empty object. */
  public void load(BinaryReader in) {
    since = in.i64();
    minutes.addAll(in.list(Minute::readFrom));
  }
}
