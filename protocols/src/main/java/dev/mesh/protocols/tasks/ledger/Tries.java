package dev.mesh.protocols.tasks.ledger;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.tasks.spec.Stamp;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The attempts of a task that have ended before its latest one. Immutable.
 *
 * @param failures the number of times that the handler has failed, since the last manual retry
 * @param losses the number of workers that were lost while they ran the task, since then or since
 *     its latest new step
 * @param notBefore the earliest time of the next award, by the steady clock of {@link Stamp}; 0 if
 *     it may happen at once
 * @param notes at most {@value #MAX_NOTES}, oldest first: the first {@value #FIRST_NOTES}, and the
 *     latest
 * @param dropped the number of notes that are missing after the first ones
 * @param firstSubmittedAt the time of submission before any manual retry; 0 without such a retry
 */
public record Tries(
    int failures,
    int losses,
    long notBefore,
    List<Note> notes,
    int dropped,
    long firstSubmittedAt) {
  public static final Tries NONE = new Tries(0, 0, 0, List.of());

  /** The first failures often show the cause of the later ones, so they are never dropped. */
  public static final int FIRST_NOTES = 5;

  private static final int MAX_NOTES = 30;

  /**
   * The end of an attempt.
   *
   * @param attempt the number of its last award, see {@link TaskRecord.Award}
   * @param text the error, or another reason for the end
   * @param since the time of its first award; 0 if it ended in data format 4
   * @param retriedAt if the attempt has failed the task for good, the time of the manual retry that
   *     followed; otherwise 0
   */
  public record Note(
      long at, PeerId peer, int attempt, String text, int wakeUps, long since, long retriedAt) {
    private static final int OVERHEAD = 60;
    private static final int MAX_BRIEF = 300;

    /** Returns the note of an operator's repair, which is no attempt. */
    public static Note ofRepair(long at, String text) {
      return new Note(at, new PeerId("operator"), 0, text);
    }

    public boolean isRepair() {
      return attempt == 0;
    }

    /** Creates a note of data format 4. */
    public Note(long at, PeerId peer, int attempt, String text) {
      this(at, peer, attempt, text, 0, 0, 0);
    }

    private Note with(String otherText, long otherRetriedAt) {
      return new Note(at, peer, attempt, otherText, wakeUps, since, otherRetriedAt);
    }

    static String brief(String text) {
      return text.length() <= MAX_BRIEF ? text : text.substring(0, MAX_BRIEF) + "...";
    }
  }

  /** Creates a history without a gap and without a manual retry. */
  public Tries(int failures, int losses, long notBefore, List<Note> notes) {
    this(failures, losses, notBefore, notes, 0, 0);
  }

  /** Returns the history with one more attempt. */
  public Tries with(int moreFailures, int moreLosses, long earliest, Note note) {
    List<Note> all = new ArrayList<>(notes);
    all.add(note);
    boolean isFull = all.size() > MAX_NOTES;
    if (isFull) {
      all.remove(FIRST_NOTES);
    }
    return new Tries(
        failures + moreFailures,
        losses + moreLosses,
        earliest,
        List.copyOf(all),
        isFull && lastAttempt().isPresent() ? dropped + 1 : dropped,
        firstSubmittedAt);
  }

  /** Works like {@link #with} as data format 4 did, which kept only the latest notes. */
  public Tries withInFormat4(int moreFailures, int moreLosses, long earliest, Note note) {
    List<Note> latest = notes.subList(notes.size() < MAX_NOTES ? 0 : 1, notes.size());
    Note old = new Note(note.at(), note.peer(), note.attempt(), note.text());
    return new Tries(failures, losses, notBefore, latest)
        .with(moreFailures, moreLosses, earliest, old);
  }

  /** Returns whether the latest note ends the attempt of this award. */
  public boolean hasEnded(TaskRecord.Award award) {
    return lastAttempt().filter(it -> it.attempt() == award.attempt()).isPresent();
  }

  /** Returns the latest note that is not of a repair. */
  public Optional<Note> lastAttempt() {
    for (int i = notes.size() - 1; i >= 0; i--) {
      if (!notes.get(i).isRepair()) {
        return Optional.of(notes.get(i));
      }
    }
    return Optional.empty();
  }

  /** Returns the notes without the counts and the pause, so that the task has all its retries. */
  public Tries reset() {
    return new Tries(0, 0, 0, notes, dropped, firstSubmittedAt);
  }

  public Tries startingAt(long earliest) {
    return new Tries(failures, losses, earliest, notes, dropped, firstSubmittedAt);
  }

  /** Returns the history of a task that gets a new time of submission. */
  Tries resubmitted(long submittedAt) {
    return new Tries(
        0, 0, 0, notes, dropped, firstSubmittedAt == 0 ? submittedAt : firstSubmittedAt);
  }

  /** Returns the history after a manual retry, which resets the counts. There must be a note. */
  Tries retried(long submittedAt, long now) {
    List<Note> all = new ArrayList<>(notes);
    Note last = lastAttempt().orElseThrow();
    all.set(all.lastIndexOf(last), last.with(last.text(), now));
    return new Tries(0, 0, 0, List.copyOf(all), dropped, firstSubmittedAt).resubmitted(submittedAt);
  }

  Tries withFirstSubmission(long at) {
    return new Tries(failures, losses, notBefore, notes, dropped, at);
  }

  Tries withoutLosses() {
    return new Tries(failures, 0, notBefore, notes, dropped, firstSubmittedAt);
  }

  Tries withWaitMoved(long millis) {
    long moved = notBefore == 0 ? 0 : notBefore + millis;
    return new Tries(failures, losses, moved, notes, dropped, firstSubmittedAt);
  }

  /** Returns the counts with the beginning of the latest note. */
  Tries brief() {
    if (notes.isEmpty()) {
      return this;
    }
    Note last = lastAttempt().orElse(notes.get(notes.size() - 1));
    return new Tries(
        failures, losses, notBefore, List.of(last.with(Note.brief(last.text()), last.retriedAt())));
  }

  int bytes() {
    int sum = 0;
    for (Note note : notes) {
      sum += Note.OVERHEAD + note.text().length();
    }
    return sum;
  }

  // ---- binary form

  /** Returns whether the short form, that of data format 4, would lose something. */
  boolean needsLongForm() {
    return dropped != 0
        || firstSubmittedAt != 0
        || lastAttempt().filter(it -> it.since() != 0).isPresent();
  }

  void writeTo(BinaryWriter out, boolean isLongForm) {
    out.i32(failures).i32(losses).i64(notBefore).i32(notes.size());
    for (Note it : notes) {
      out.i64(it.at()).text(it.peer().value()).i32(it.attempt()).text(it.text());
      if (isLongForm) {
        out.i32(it.wakeUps()).i64(it.since()).i64(it.retriedAt());
      }
    }
    if (isLongForm) {
      out.i32(dropped).i64(firstSubmittedAt);
    }
  }

  static Tries readFrom(BinaryReader in, boolean isLongForm) {
    int failures = in.i32();
    int losses = in.i32();
    long notBefore = in.i64();
    List<Note> notes = List.copyOf(in.list(it -> readNote(it, isLongForm)));
    if (isLongForm) {
      return new Tries(failures, losses, notBefore, notes, in.i32(), in.i64());
    }
    boolean isNone = failures == 0 && losses == 0 && notBefore == 0 && notes.isEmpty();
    return isNone ? NONE : new Tries(failures, losses, notBefore, notes);
  }

  private static Note readNote(BinaryReader in, boolean isLongForm) {
    long at = in.i64();
    PeerId peer = new PeerId(in.text());
    return isLongForm
        ? new Note(at, peer, in.i32(), in.text(), in.i32(), in.i64(), in.i64())
        : new Note(at, peer, in.i32(), in.text());
  }
}
