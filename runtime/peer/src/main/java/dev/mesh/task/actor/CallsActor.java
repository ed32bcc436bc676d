package dev.mesh.task.actor;

import dev.mesh.callbacks.Callbacks;
import dev.mesh.clock.MeshClock;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.LedgerStall;
import dev.mesh.protocols.tasks.caller.CallQueues;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import java.util.List;
import java.util.Optional;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import org.apache.pekko.actor.typed.javadsl.ActorContext;

/**
 * The actor around {@link CallQueues}: sends the calls of this peer's applications to the leaders
 * of the ledgers, and passes the answers on.
 */
final class CallsActor extends BatchingActor {
  /** The calls that no ledger has accepted yet may take one part in this many of the heap. */
  private static final int HEAP_PARTS = 4;

  /** Sends a call, and repeats it until it is answered. */
  record Open(Call call, TaskCall caller) implements TaskMessage {}

  /** Drops a call whose caller has given up. */
  record GiveUp(TaskCall caller) implements TaskMessage {}

  private final TaskRouter router;
  private final PendingCalls callers;
  private final CallQueues calls;
  private final Leaders leaders;
  private final IntSupplier level;

  /**
   * @param numbers returns unused call numbers
   */
  CallsActor(
      ActorContext<TaskMessage> context,
      TaskActors.Environment peer,
      TaskRouter router,
      LongSupplier numbers) {
    super(context);
    long maxBytes = Runtime.getRuntime().maxMemory() / HEAP_PARTS;
    this.router = router;
    this.level = () -> peer.directory().get().levels().current();
    this.callers =
        new PendingCalls(Callbacks.SHARED.forAnswers(context.getSystem().executionContext()));
    this.calls = new CallQueues(peer.ledgers(), maxBytes, numbers, callers::answer);
    this.leaders =
        new Leaders(
            peer,
            peer.ledgers(),
            ledger -> calls.leaderChanged(ledger, MeshClock.monotonicMillis()));
    leaders.seek();
  }

  @Override
  protected void handle(TaskMessage message) {
    if (message instanceof Open it) {
      open(it.call(), it.caller());
    } else if (message instanceof TaskMessage.Received it) {
      receive(it);
    } else if (message instanceof GiveUp it && callers.remove(it.caller())) {
      calls.giveUp(it.caller().ledger, it.caller().number);
    }
  }

  private void open(Call call, TaskCall caller) {
    if (!caller.isDone()) {
      calls
          .add(caller.ledger, call)
          .ifPresentOrElse(why -> callers.refuse(caller, why), () -> callers.add(caller));
    }
  }

  private void receive(TaskMessage.Received message) {
    if (message.frame() instanceof TaskFrame.Answers it) {
      long now = MeshClock.monotonicMillis();
      router.callsTo(message.ledger()).onProgress();
      for (Answer answer : it.answers()) {
        calls.answered(message.ledger(), answer, now);
        if (answer instanceof Answer.Refused refused) {
          callers.refusedForNow(refused);
        } else {
          beginWatch(message.ledger(), answer, now);
        }
      }
    } else {
      leaders.receive(message);
    }
  }

  /** An answer that leaves a watched submission pending says that its task is accepted. */
  private void beginWatch(int ledger, Answer answer, long now) {
    Optional<TaskCall.Watch> watch = callers.takeWatch(answer.call());
    if (watch.isPresent()) {
      calls.waitUntil(ledger, answer.call(), now + watch.get().longest().toMillis());
      watch.get().onAccepted().accept(answer);
    }
  }

  @Override
  protected void flush() {
    long now = MeshClock.monotonicMillis();
    calls.updateLevel(level.getAsInt());
    for (int ledger = 0; ledger < leaders.count(); ledger++) {
      Optional<PeerId> leader = leaders.of(ledger);
      if (leader.isPresent()) {
        List<Call> next = callers.beginAttempts(calls.take(ledger, now));
        if (!next.isEmpty()) {
          router.send(leader.get(), ledger, new TaskFrame.Calls(next));
        }
        if (next.stream().anyMatch(CallsActor::isAnsweredAtOnce)) { // repeated until it is answered
          router.callsTo(ledger).onWaiting(LedgerStall.Cause.NO_ANSWER, "");
        }
      }
    }
    callers.complete();
  }

  private static boolean isAnsweredAtOnce(Call call) {
    return !call.waits() && !(call instanceof Call.Deliver);
  }

  @Override
  protected void tick() {
    calls.tick(MeshClock.monotonicMillis());
    leaders.seek();
  }

  @Override
  protected boolean isIdle() {
    return calls.isIdle();
  }
}
