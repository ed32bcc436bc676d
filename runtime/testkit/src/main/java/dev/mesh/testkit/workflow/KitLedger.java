package dev.mesh.testkit.workflow;

import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.directory.Ring;
import dev.mesh.protocols.placement.HashPlacement;
import dev.mesh.protocols.tasks.bids.WorkerLiveness;
import dev.mesh.protocols.tasks.books.DeskSettings;
import dev.mesh.protocols.tasks.data.Compat;
import dev.mesh.protocols.tasks.data.KindRetention;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.protocols.tasks.desk.Desk;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.ContentCall;
import dev.mesh.protocols.tasks.messages.OperatorCall;
import dev.mesh.protocols.tasks.spec.Attempts;
import dev.mesh.protocols.tasks.spec.LedgerId;
import dev.mesh.protocols.tasks.spec.Moment;
import dev.mesh.protocols.tasks.spec.Position;
import dev.mesh.protocols.tasks.state.LedgerState;
import dev.mesh.protocols.tasks.table.DefectIndex;
import dev.mesh.task.cache.RunCache;
import dev.mesh.task.ledger.LedgerRefusals;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.LongFunction;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/** The core of a ledger, with a log that commits at once and a clock that its caller moves. */
class KitLedger {
  /** The name of the only caller and worker. */
  static final PeerId PEER = new PeerId("test-kit");

  private static final long TICK_MILLIS = 1_000;
  private static final long SPACE_BYTES = 1L << 40;
  private static final WorkerLiveness NO_PEERS = new WorkerLiveness(Map.of(), Map.of(), Map.of());

  private static final RunCache NO_CACHE = RunCache.none();

  private final HeapRows rows = new HeapRows();
  private final DeskSettings settings;
  private final Map<String, KindRetention> declared = new HashMap<>();
  private final Compat compat = Compat.chosenIn(System.getenv()).orElse(Compat.RELEASE_05);
  private LedgerState state = new LedgerState(rows);
  private Desk desk;
  private long nowMillis;
  private long calls;
  private Bytes lastEntry = Bytes.EMPTY;

  /** Creates a ledger with the default back-off of a mesh. */
  KitLedger(long nowMillis, long retentionMillis) {
    this.nowMillis = nowMillis;
    this.settings =
        new DeskSettings(
            SPACE_BYTES,
            SPACE_BYTES,
            retentionMillis,
            retentionMillis,
            SPACE_BYTES,
            200,
            30_000,
            0);
    this.desk = newDesk();
  }

  private Desk newDesk() {
    HashPlacement ring = new HashPlacement(Ring.of(Map.of(PEER, "")));
    // The greatest random number makes each back-off as long as the task says.
    return new Desk(state, LedgerId.ONLY, settings, ring, bound -> bound - 1, moment());
  }

  private Moment moment() {
    return new Moment(nowMillis, nowMillis);
  }

  /** Returns the feature level of the mesh. Tests of the kit also choose that of release 0.3. */
  int level() {
    return Build.LATEST_LEVEL;
  }

  /** Returns the release whose behaviour handlers and callers get. */
  Compat compat() {
    return compat;
  }

  /**
   * Returns what the worker keeps of waiting tasks: nothing, because a handler must be right when
   * it is replayed. Tests of the kit also choose a cache.
   */
  RunCache workerCache() {
    return NO_CACHE;
  }

  /** Learns that a kept run works for the award with this token. Tests of the kit need that. */
  void resumes(long token) {}

  final long nowMillis() {
    return nowMillis;
  }

  final LedgerState state() {
    return state;
  }

  final Bytes lastEntry() {
    return lastEntry;
  }

  final Desk desk() {
    return desk;
  }

  /** Makes the call with the next number, and returns its answer. */
  final Answer call(LongFunction<Call> numbered) {
    return answer(numbered.apply(++calls));
  }

  /** Returns the answer to a call that does not wait. Tests of the kit inject faults here. */
  Answer answer(Call call) {
    desk.releaseSignals();
    desk.receive(PEER, call, moment());
    commit();
    Desk.Output output = desk.takeOutput();
    List<Answer> answers = new ArrayList<>(output.answers().getOrDefault(PEER, List.of()));
    output.reads().forEach(it -> answers.add(it.answer().get()));
    return answers.stream().filter(it -> it.call() == call.number()).findFirst().orElseThrow();
  }

  final LargeValue putValue(String id, String kind, Bytes content) {
    LargeValue value = LargeValue.of(content);
    for (int index = 0; index < value.pieces(); index++) {
      LargeValue.Piece piece = value.piece(content, index);
      LedgerRefusals.accepted(call(number -> new ContentCall.PutPiece(number, id, kind, piece)));
    }
    return value;
  }

  final Bytes getValue(LargeValue value) {
    BinaryWriter all = new BinaryWriter(value.length());
    IntStream.range(0, value.pieces())
        .mapToObj(index ->
            LedgerRefusals.accepted(call(number -> new ContentCall.GetPiece(number, value, index))))
        .forEach(piece -> all.append(((Answer.Value) piece).bytes()));
    return all.done();
  }

  /** Returns a small value itself, and stores a large one and returns its reference. */
  final Bytes pack(String id, String kind, Bytes content) {
    if (!LargeValue.isNeededFor(content)) {
      return content;
    }
    return putValue(id, kind, content).reference();
  }

  final Bytes unpack(Bytes stored) {
    return LargeValue.referredBy(stored).map(this::getValue).orElse(stored);
  }

  final void declare(KindRetention retention) {
    if (!retention.equals(declared.put(retention.kind(), retention))) {
      call(number -> new OperatorCall.SetRetention(number, retention));
    }
  }

  final void declareCompat(String kind, Compat ofKind) {
    if (state.compat().contains(kind) != (ofKind == Compat.RELEASE_04)) {
      LedgerRefusals.accepted(call(number -> new OperatorCall.SetCompat(number, kind, ofKind)));
    }
  }

  final void declareExact(String kind) {
    if (!state.isExactKind(kind)) {
      LedgerRefusals.accepted(call(number -> new OperatorCall.DeclareExact(number, kind)));
    }
  }

  final void commit() {
    for (Optional<Bytes> entry = desk.takeEntry(); entry.isPresent(); entry = desk.takeEntry()) {
      lastEntry = entry.get();
      desk.committed(state.apply(entry.get(), level(), List.of()));
    }
  }

  /** Moves the clock, and lets the ledger do what is due then. */
  final void skipTo(long millis) {
    nowMillis = Math.max(nowMillis, millis);
    desk.tick(NO_PEERS, moment());
    if (!state.heldTasks().isEmpty()) {
      desk.tick(NO_PEERS, moment()); // the first tick has only learned the time-outs of kinds
    }
    desk.forgetOld(moment());
    commit();
  }

  /** Returns the next time at which something is due; empty if only a call can change anything. */
  final OptionalLong nextEventMillis() {
    checkpoint(); // only the rows have all places of the lines
    Position present = Position.FIRST.dueAt(nowMillis + 1);
    LongStream places =
        state.lines().stored().stream()
            .flatMap(line -> state.lines().read(line, present, 1).stream())
            .mapToLong(Position::due);
    LongStream timeouts = state.heldTasks().stream().mapToLong(KitLedger::timeoutAt);
    LongStream fixTries =
        state.defects().counts().keySet().stream()
            .filter(
                it -> !state.defects().due(it, nowMillis + DefectIndex.PARKED_MILLIS, 1).isEmpty())
            .mapToLong(any -> nowMillis + TICK_MILLIS);
    return LongStream.concat(LongStream.concat(places, timeouts), fixTries)
        .filter(it -> it > nowMillis && it < Long.MAX_VALUE)
        .min();
  }

  private static long timeoutAt(TaskRecord held) {
    Attempts own = held.content().readSpec().attempts();
    long timeout =
        held.history()
            .find(EntryKind.POLICY)
            .flatMap(it -> Attempts.ofNote(it.result()))
            .map(own::orElse)
            .orElse(own)
            .timeoutMillis();
    return timeout == 0 ? Long.MAX_VALUE : held.award().orElseThrow().at() + timeout;
  }

  private void checkpoint() {
    state.checkpoint(rows::write);
    state.checkpointWritten();
  }

  /** Goes on with a new desk and with the state in the rows, as the next leader does. */
  final void changeLeader() {
    checkpoint();
    desk.close();
    state = new LedgerState(rows);
    desk = newDesk();
  }
}
