package dev.mesh.protocols.tasks.desk;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.protocols.tasks.desk.Drafts.Draft;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Answer.Reason;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.spec.Stamp;
import dev.mesh.protocols.tasks.state.LedgerState;
import dev.mesh.protocols.tasks.state.Lookup;
import dev.mesh.protocols.tasks.table.TaskRow;
import dev.mesh.protocols.tasks.values.Account;
import dev.mesh.protocols.tasks.values.LargeValues;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Writes the pieces of large values to the log, reads them, and deletes the values that nothing
 * uses. While other tasks are ending, pieces go one at a time and with pauses, so that they take
 * only a part of the log's time.
 */
final class Uploads {
  /** Beyond so many waiting pieces, further ones are dropped; their senders repeat them. */
  private static final int MAX_WAITING = 64;

  private static final int MAX_UNCOMMITTED = 4;

  /** The ledger counts as busy for so long after the end of a task. */
  private static final long BUSY_MILLIS = 100;

  /** The pause after a piece, as a multiple of the time that its commit took. */
  private static final int PAUSE_FACTOR = 2;

  private static final long MAX_PAUSE_MILLIS = 100;

  private record Sender(PeerId caller, long call) {}

  private final Desk desk;
  private final LedgerState state;
  private final LargeValues values;
  private final DiskShares shares;
  private final Replies replies;
  private final Map<Sender, Call.PutPiece> waiting = new LinkedHashMap<>();

  /** The values whose deletion is not committed yet. No new reference to them is accepted. */
  private final Set<LargeValue> dropping = new HashSet<>();

  private int uncommitted;
  private long busyUntil;
  private long pausedUntil;

  Uploads(Desk desk, LedgerState state, DiskShares shares, Replies replies) {
    this.desk = desk;
    this.state = state;
    this.values = state.attachments().values();
    this.shares = shares;
    this.replies = replies;
  }

  boolean isIdle() {
    return waiting.isEmpty();
  }

  void taskEnded() {
    busyUntil = desk.now() + BUSY_MILLIS;
  }

  void put(PeerId caller, Call.PutPiece call) {
    LargeValue.Piece piece = call.piece();
    if (!piece.fits()) {
      replies.refuse(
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
  void run() {
    while (!waiting.isEmpty()
        && (desk.now() < busyUntil
            ? uncommitted == 0 && desk.now() >= pausedUntil
            : uncommitted < MAX_UNCOMMITTED)) {
      Sender next = waiting.keySet().iterator().next();
      write(next.caller(), waiting.remove(next));
    }
  }

  /** An open task may use the reserve, because it needs the value in order to end. */
  private void write(PeerId caller, Call.PutPiece call) {
    LargeValue value = call.piece().value();
    Optional<TaskRow> task = state.findBrief(call.id()).filter(it -> it.record().isOpen());
    String kind = task.map(TaskRow::kind).orElse(call.kind());
    if (!values.countsFor(value, new Account(kind, true))
        && !shares.hasRoom(kind, value.length(), task.isPresent() ? 2 : 0)) {
      replies.refuse(
          caller,
          call,
          Reason.NO_ROOM,
          "a value of %s bytes does not fit into the share of the disk for kind '%s', whose open tasks take %s bytes; send it again when some have ended, or give the mesh more space (mesh.tasks.max-open-bytes)"
              .formatted(value.length(), kind, shares.used(kind)));
      return;
    }
    long begunAt = desk.now();
    uncommitted++;
    Draft draft = desk.drafts().latest(LedgerBounds.TOUCH_BYTES + call.piece().data().length());
    draft.entry.add(new Change.PutPiece(kind, call.piece()));
    draft.then(
        verdict -> {
          uncommitted--;
          pausedUntil =
              desk.now() + Math.min(MAX_PAUSE_MILLIS, PAUSE_FACTOR * (desk.now() - begunAt));
          replies.answer(caller, new Answer.Taken(call.number()));
        });
  }

  void get(PeerId caller, Call.GetPiece call) {
    Supplier<Optional<Bytes>> piece = values.piece(call.value(), call.index());
    Supplier<Answer> gone = () -> gone(call, call.value());
    replies.answer(
        caller,
        new Lookup(
            () ->
                piece.get().<Answer>map(it -> new Answer.Value(call.number(), it)).orElseGet(gone),
            true));
  }

  void find(PeerId caller, Call.FindValue call) {
    boolean isReferred =
        state
            .kept()
            .findWhole(call.id())
            .filter(it -> it.largeValues().contains(call.value()))
            .isPresent();
    replies.answer(caller, isReferred ? new Answer.Taken(call.number()) : gone(call, call.value()));
  }

  private static Answer gone(Call call, LargeValue value) {
    return new Answer.Refused(
        call.number(),
        Reason.GONE,
        "the value %s is not kept; a large value goes with its task".formatted(value.name()));
  }

  /**
   * Returns why a payload, a result or a signal cannot be accepted: it refers to a value that is
   * not here.
   */
  Optional<String> refusal(Bytes value) {
    // At level 1 a reference is plain data. A new ledger learns its level only with its first
    // entry.
    return LargeValue.referredBy(value)
        .filter(any -> state.has(Behaviour.LARGE_VALUES) || state.stamp().equals(Stamp.ZERO))
        .filter(it -> dropping.contains(it) || !values.isWhole(it))
        .map(LargeValues::whyMissing);
  }

  /** Deletes some values that nothing uses, and returns whether there were any. */
  boolean dropUnused() {
    List<LargeValue> unused = values.unused(desk.now(), 1 + state.bounds().lot() / Long.SIZE);
    for (LargeValue value : unused) {
      dropping.add(value);
      Draft draft = desk.drafts().latest((long) value.pieces() * LedgerBounds.TOUCH_BYTES);
      draft.entry.add(new Change.DropValue(value));
      draft.then(verdict -> dropping.remove(value));
    }
    return !unused.isEmpty();
  }
}
