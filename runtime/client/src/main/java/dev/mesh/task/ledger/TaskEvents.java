package dev.mesh.task.ledger;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.Plural;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Award;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.ledger.Tries;
import dev.mesh.protocols.tasks.ledger.Tries.Note;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TaskView.Entry;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Lists the events of a task: its submission, the start and end of each attempt, and its end. */
final class TaskEvents {
  /** The worker and the numbers of an attempt. */
  private record Attempt(Optional<PeerId> peer, int number, int wakeUps) {
    static final Attempt NONE = new Attempt(Optional.empty(), 0, 0);

    static Attempt of(Award award) {
      return new Attempt(Optional.of(award.worker().peer()), award.attempt(), award.wakeUps());
    }

    /** Leaves out the worker after a wake-up, because another one may have begun the attempt. */
    Attempt atStart() {
      return new Attempt(peer.filter(any -> wakeUps == 0), number, wakeUps);
    }
  }

  private final List<Entry> entries = new ArrayList<>();

  private TaskEvents() {}

  static List<Entry> of(Answer.TaskView view) {
    TaskRecord task = view.record();
    Tries tries = task.tries();
    TaskEvents history = new TaskEvents();
    history.remark(task.firstSubmittedAt(), "submitted");
    history.addEarlier(tries);
    history.addLatest(task, TaskViews.startedAt(view));
    return history.entries;
  }

  private void addEarlier(Tries tries) {
    List<Note> notes = tries.notes();
    // Data format 4 has dropped the oldest notes without counting them.
    if (tries.failures() + tries.losses() > notes.size() + tries.dropped() && !notes.isEmpty()) {
      remark(notes.get(0).at(), "earlier attempts are no longer listed");
    }
    for (int i = 0; i < notes.size(); i++) {
      if (i == Tries.FIRST_NOTES && tries.dropped() > 0) {
        String attempts = Plural.of(tries.dropped(), "attempt is", "attempts are");
        remark(notes.get(i - 1).at(), attempts + " no longer listed");
      }
      add(notes.get(i));
    }
  }

  private void addLatest(TaskRecord task, long startedAt) {
    Attempt attempt = task.award().map(Attempt::of).orElse(Attempt.NONE);
    task.award()
        .filter(it -> it.state() == Award.State.HELD || it.state() == Award.State.SUSPENDED)
        .filter(it -> !task.tries().hasEnded(it))
        .ifPresent(it -> add(it.since(), TaskStatus.AWARDED, attempt.atStart(), ""));
    if (startedAt > 0) {
      add(startedAt, TaskStatus.RUNNING, attempt, "");
    }
    task.end()
        .ifPresent(it -> add(it.at(), TaskStatus.valueOf(it.status().name()), attempt, noteOf(it)));
  }

  private static String noteOf(End end) {
    return switch (end.status()) {
      case FAILED -> end.output().asUtf8();
      case EXPIRED -> "the deadline passed";
      case CANCELLED -> end.output().isEmpty() ? "" : "cancelled by " + end.output().asUtf8();
      case COMPLETED -> "";
    };
  }

  private void remark(long at, String text) {
    add(at, TaskStatus.QUEUED, Attempt.NONE, text);
  }

  private void add(Note note) {
    if (note.isRepair()) {
      remark(note.at(), note.text());
      return;
    }
    Attempt attempt = new Attempt(Optional.of(note.peer()), note.attempt(), note.wakeUps());
    if (note.since() != 0) {
      add(note.since(), TaskStatus.AWARDED, attempt.atStart(), "");
    }
    if (note.retriedAt() == 0) {
      add(note.at(), TaskStatus.QUEUED, attempt, note.text());
    } else {
      add(note.at(), TaskStatus.FAILED, attempt, note.text());
      remark(note.retriedAt(), "run again by hand");
    }
  }

  private void add(long at, TaskStatus status, Attempt of, String note) {
    entries.add(
        new Entry(Instant.ofEpochMilli(at), status, of.peer(), of.number(), note, of.wakeUps()));
  }
}
