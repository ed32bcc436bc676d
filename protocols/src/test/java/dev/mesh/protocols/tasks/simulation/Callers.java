package dev.mesh.protocols.tasks.simulation;

import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.ContentCall;
import dev.mesh.protocols.tasks.messages.KeyCall;
import dev.mesh.protocols.tasks.messages.OperatorCall;
import dev.mesh.protocols.tasks.messages.WorkerCall;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.stream.Stream;

/** The calls of all applications and desks. Each call has a number that is unique in the mesh. */
final class Callers {
  /** A caller gives up this long after the ledger has first said that it is full. */
  private static final long PATIENCE_MILLIS = 600;

  /** A call without a final answer. */
  private record Open(
      SimulatedPeer peer, SimulatedLedger ledger, Call call, Consumer<Answer> then) {}

  /** Checks a call at the moments at which a leader decides on it. */
  interface Witness {
    void answered(Answer answer);

    /** Checks that the leader is right to keep the call waiting now. */
    default void waits() {}
  }

  private final World world;

  /** All calls by their numbers; empty for those that a peer has made by itself. */
  private final List<Optional<Call>> calls = new ArrayList<>();

  private final Map<Long, Open> open = new TreeMap<>();
  private final Map<Long, Witness> witnesses = new HashMap<>();

  Callers(World world) {
    this.world = world;
  }

  /** Returns the id of the task that a call is about. */
  static Optional<String> idIn(Call call) {
    return switch (call) {
      case Call.Submit it -> Optional.of(it.id());
      case Call.Get it -> Optional.of(it.id());
      case Call.Cancel it -> Optional.of(it.id());
      case Call.CancelIfOpen it -> Optional.of(it.id());
      case Call.Retry it -> Optional.of(it.id());
      case ContentCall.Signal it -> Optional.of(it.id());
      case WorkerCall.Assign it -> Optional.of(it.id());
      case WorkerCall.GiveBack it -> Optional.of(it.id());
      case Call.Glance it -> Optional.of(it.id());
      case WorkerCall.Progress it -> Optional.of(it.id());
      case WorkerCall.FinishBriefly it -> idIn(it.finish());
      case KeyCall.Skip it -> Optional.of(it.id());
      case ContentCall.ReadStream it -> Optional.of(it.id());
      case OperatorCall.PlanRepair it -> Optional.of(it.id());
      case OperatorCall.RepairTask it -> Optional.of(it.id());
      case WorkerCall.Finish it -> Optional.of(it.result().id());
      default -> Optional.empty();
    };
  }

  long nextNumber() {
    calls.add(Optional.empty());
    return calls.size() - 1L;
  }

  Optional<Call> find(long number) {
    return calls.get((int) number);
  }

  Optional<Witness> witnessOf(long number) {
    return Optional.ofNullable(witnesses.get(number));
  }

  /** Makes a call about a task at any live peer, and shows what becomes of it to a witness. */
  void call(String id, LongFunction<Call> call, Witness witness, Consumer<Answer> then) {
    witnesses.put((long) calls.size(), witness);
    call(id, call, then);
  }

  /** Makes a call about a task at any live peer. */
  void call(String id, LongFunction<Call> call, Consumer<Answer> then) {
    call(world.ledgerOf(id), call, then);
  }

  void call(SimulatedLedger ledger, LongFunction<Call> call, Consumer<Answer> then) {
    call(world.anyPeer(), ledger, call, then);
  }

  /** Makes a call. If the peer crashes before the answer, {@code then} never runs. */
  void call(
      SimulatedPeer peer,
      SimulatedLedger ledger,
      LongFunction<Call> numbered,
      Consumer<Answer> then) {
    Call call = numbered.apply(calls.size());
    Call plain = call instanceof Call.OnBehalf it ? it.plain() : call;
    calls.add(Optional.of(plain));
    open.put(call.number(), new Open(peer, ledger, plain, then));
    world.log(() -> "%s calls %.200s".formatted(peer.id, call));
    peer.add(ledger, call);
  }

  /** Lets the caller of a call that the ledger has no room for give up after a while. */
  void refusedForNow(Answer.Refused refusal) {
    world.events.after(
        PATIENCE_MILLIS,
        () -> {
          Open call = open.get(refusal.call());
          if (call != null) {
            call.peer().giveUp(call.ledger(), refusal.call());
            finished(refusal);
          }
        });
  }

  void finished(Answer answer) {
    Open call = open.remove(answer.call());
    if (call != null) {
      call.then().accept(answer);
    }
  }

  void crashed(SimulatedPeer peer) {
    open.values().removeIf(it -> it.peer() == peer);
  }

  /** Returns the calls that have no final answer. */
  Stream<Call> unanswered() {
    return open.values().stream().map(Open::call);
  }

  /** Returns whether a signal, a cancel, a retry or a skip of a task is under way. */
  boolean isChanging(String id) {
    return unanswered()
        .filter(it ->
            it instanceof ContentCall.Signal
                || it instanceof Call.Cancel
                || it instanceof Call.CancelIfOpen
                || it instanceof Call.Retry
                || it instanceof KeyCall.Skip)
        .anyMatch(it -> idIn(it).orElseThrow().equals(id));
  }
}
