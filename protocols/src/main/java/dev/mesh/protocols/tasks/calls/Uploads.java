package dev.mesh.protocols.tasks.calls;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.tasks.books.AnswerQueue;
import dev.mesh.protocols.tasks.books.Books;
import dev.mesh.protocols.tasks.books.DiskShares;
import dev.mesh.protocols.tasks.books.Drafts;
import dev.mesh.protocols.tasks.books.Drafts.Draft;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.protocols.tasks.heads.LedgerClock;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Answer.Reason;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.ContentCall;
import dev.mesh.protocols.tasks.state.LedgerState;
import dev.mesh.protocols.tasks.state.Lookup;
import dev.mesh.protocols.tasks.table.TaskRow;
import dev.mesh.protocols.tasks.values.Account;
import dev.mesh.protocols.tasks.values.LargeValues;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Writes the pieces of large values to the log, and reads them. While small tasks are ending,
 * pieces go one at a time, so that a change of such a task waits behind one piece at most.
 */
public final class Uploads {
  /** Beyond so many waiting pieces, further ones are dropped; their senders repeat them. */
  private static final int MAX_WAITING = 64;

  private static final int MAX_UNCOMMITTED = 4;

  /** The ledger counts as busy for so long after the end of a task without large values. */
  private static final long BUSY_MILLIS = 100;

  private record Sender(PeerId caller, long call) {}

  private final LedgerClock clock;
  private final Drafts drafts;
  private final AnswerQueue answers;
  private final LedgerState state;
  private final LargeValues values;
  private final DiskShares shares;
  private final Map<Sender, ContentCall.PutPiece> waiting = new LinkedHashMap<>();

  private int uncommitted;
  private long busyUntil;

  Uploads(Books books) {
    this.clock = books.clock();
    this.drafts = books.drafts();
    this.answers = books.answers();
    this.state = books.state();
    this.values = state.attachments().values();
    this.shares = books.shares();
  }

  boolean isIdle() {
    return waiting.isEmpty();
  }

  void ended(TaskRecord task, End end) {
    if (task.largeBytes() + LargeValue.lengthBehind(end.output()) == 0) {
      busyUntil = clock.steady() + BUSY_MILLIS;
    }
  }

  void put(PeerId caller, ContentCall.PutPiece call) {
    LargeValue.Piece piece = call.piece();
    if (!piece.fits()) {
      answers.refuse(
          caller,
          call,
          Reason.INVALID,
          "the value %s has no piece %s of %s bytes; a value has at most %s bytes"
              .formatted(
                  piece.value().name(),
                  piece.index(),
                  piece.data().length(),
                  LargeValue.MAX_BYTES));
    } else if (waiting.size() < MAX_WAITING) {
      waiting.putIfAbsent(new Sender(caller, call.number()), call);
    }
  }

  /** Adds the pieces to the draft whose turn has come. */
  public void run() {
    while (!waiting.isEmpty() && uncommitted < (clock.steady() < busyUntil ? 1 : MAX_UNCOMMITTED)) {
      Sender next = waiting.keySet().iterator().next();
      write(next.caller(), waiting.remove(next));
    }
  }

  /** An open task may use the reserve, because it needs the value in order to end. */
  private void write(PeerId caller, ContentCall.PutPiece call) {
    LargeValue value = call.piece().value();
    Optional<TaskRow> task = state.findBrief(call.id()).filter(it -> it.record().isOpen());
    String kind = task.map(TaskRow::kind).orElse(call.kind());
    if (!values.countsFor(value, new Account(kind, true))
        && !shares.hasRoom(kind, value.length(), task.isPresent() ? 2 : 0)) {
      answers.refuse(
          caller,
          call,
          Reason.NO_ROOM,
          shares
              .whyBeyondQuota(kind, value.length())
              .orElse(
                  "a value of %s bytes does not fit into the share of the disk for kind '%s', whose open tasks take %s bytes; send it again when some have ended, or give the mesh more space (mesh.tasks.max-open-bytes)"
                      .formatted(value.length(), kind, shares.used(kind))));
      return;
    }
    uncommitted++;
    Draft draft = drafts.latest(LedgerBounds.TOUCH_BYTES + call.piece().data().length());
    draft.entry.add(new Change.PutPiece(kind, call.piece()));
    draft.then(verdict -> {
      uncommitted--;
      answers.send(caller, new Answer.Taken(call.number()));
    });
  }

  void get(PeerId caller, ContentCall.GetPiece call) {
    Supplier<Optional<Bytes>> piece = values.piece(call.value(), call.index());
    Supplier<Answer> gone = () -> gone(call, call.value());
    answers.send(
        caller,
        new Lookup(
            () ->
                piece.get().<Answer>map(it -> new Answer.Value(call.number(), it)).orElseGet(gone),
            true));
  }

  void find(PeerId caller, ContentCall.FindValue call) {
    boolean isReferred =
        state
            .kept()
            .findWhole(call.id())
            .filter(it -> it.largeValues().contains(call.value()))
            .isPresent();
    answers.send(caller, isReferred ? new Answer.Taken(call.number()) : gone(call, call.value()));
  }

  private static Answer gone(Call call, LargeValue value) {
    return new Answer.Refused(
        call.number(),
        Reason.GONE,
        "the value %s is not kept; a large value goes with its task".formatted(value.name()));
  }
}
