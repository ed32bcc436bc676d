package dev.mesh.task.actor;

import dev.mesh.clock.MeshClock;
import dev.mesh.lock.Locks;
import dev.mesh.persistence.machine.directory.SealGate;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.tasks.books.AnswerQueue;
import dev.mesh.protocols.tasks.calls.MailSender;
import dev.mesh.protocols.tasks.desk.AnswerGate;
import dev.mesh.protocols.tasks.desk.Desk;
import dev.mesh.protocols.tasks.ledger.Letter;
import dev.mesh.protocols.tasks.ledger.TaskFaultException;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.spec.LedgerId;
import dev.mesh.protocols.tasks.spec.Moment;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.javadsl.ActorContext;

/**
 * The auction of one ledger: calls and bids come in, answers and awards go out. Every peer with a
 * replica of the ledger has this actor, and it has a {@link Desk} while the replica leads. The desk
 * chooses a task's winner in the turn that accepts the task, so task and award share a commit.
 *
 * <p>An auction that fails starts again with a new desk, like the auction of a new leader.
 */
final class AuctionActor extends BatchingActor {
  private static final Duration MAIL_TIMEOUT = Duration.ofMillis(MailSender.TIMEOUT_MILLIS);

  /** Peers have joined or left, so hash placement needs a new ring. */
  enum RingChanged implements TaskMessage {
    NOW
  }

  /** Work that has finished on another thread, and that only the desk that asked for it may see. */
  private record Resumed(Desk desk, Runnable work) implements TaskMessage {}

  /**
   * The parts that an auction consists of.
   *
   * @param sessions the sessions under which programs outside the mesh hold tasks
   * @param client carries the letters to other ledgers
   */
  record Parts(LedgerId ledger, DeskHost host, Locks sessions, LedgerClient client) {}

  private final TaskActors.Environment peer;
  private final TaskRouter router;
  private final Parts parts;
  private final int ledger;
  private final DeskHost host;
  private final Locks sessions;
  private final InstantSource clock;
  private final SealGate seal;

  AuctionActor(
      ActorContext<TaskMessage> context,
      TaskActors.Environment peer,
      TaskRouter router,
      Parts parts) {
    super(context);
    this.peer = peer;
    this.router = router;
    this.parts = parts;
    this.ledger = parts.ledger().number();
    this.host = parts.host();
    this.sessions = parts.sessions();
    this.clock = MeshClock.get(context.getSystem());
    this.seal = SealGate.get(context.getSystem());
    host.attach(this::scheduleFlush);
    scheduleFlush();
  }

  private Moment now() {
    return new Moment(clock.millis(), MeshClock.monotonicMillis());
  }

  @Override
  protected void handle(TaskMessage message) {
    openDesk();
    Optional<Desk> desk = host.desk();
    if (desk.isPresent()) {
      handle(message, desk.get());
    } else if (message instanceof TaskMessage.Received it) {
      router.refuse(it);
    }
  }

  private void handle(TaskMessage message, Desk desk) {
    if (message instanceof TaskMessage.Received it) {
      receive(it.sender(), it.frame(), desk);
    } else if (message instanceof Resumed it && it.desk() == desk) {
      it.work().run();
    } else if (message == RingChanged.NOW) {
      desk.updateRing(peer.ring().get());
    } else if (message == TaskMessage.Tidy.NOW) {
      desk.updateLevel(peer.directory().get().levels().current());
      desk.forgetOld(now());
      host.updateFreeDisk();
      announce(false);
    }
  }

  private void receive(PeerId sender, TaskFrame frame, Desk desk) {
    Moment now = now();
    if (frame instanceof TaskFrame.Calls it) {
      for (Call call : it.calls()) {
        host.gate().received(sender, call);
        desk.receive(sender, call, now);
      }
    } else if (frame instanceof TaskFrame.Report it) {
      desk.receive(it.report(), peer.reputation().applyAsDouble(sender), now);
    }
  }

  private void openDesk() {
    if (host.needsDesk()) {
      boolean restarted = host.hadDesk();
      host.open(parts.ledger(), peer.ring().get(), now());
      announce(restarted);
    }
    updateSeal();
  }

  private void updateSeal() {
    host.desk().ifPresent(desk -> desk.updateSeal(seal.stage()));
  }

  /**
   * Tells all peers that this peer leads the ledger. Peers without a replica cannot learn that from
   * the log. The announcement is repeated now and then, because an idle worker may have missed it.
   */
  private void announce(boolean restarted) {
    TaskFrame leading = new TaskFrame.Leading(host.term(), restarted);
    router.send(peer.self(), ledger, leading);
    for (PeerId other : peer.present().get().live().keySet()) {
      if (!other.equals(peer.self())) {
        router.send(other, ledger, leading);
      }
    }
  }

  @Override
  protected void flush() {
    openDesk();
    host.desk().ifPresent(desk -> desk.advance(now()));
    host.propose();
    host.desk().ifPresent(this::sendOutput);
  }

  private void sendOutput(Desk desk) {
    for (TaskFaultException fault : desk.takeFaults()) {
      getContext()
          .getLog()
          .error(
              "The program is at fault in ledger {}; its data is sound, and other tasks go on",
              ledger,
              fault);
    }
    Desk.Output output = desk.takeOutput();
    long term = host.term();
    output.orders().forEach((to, it) -> router.send(to, ledger, new TaskFrame.Work(term, it)));
    AnswerGate gate = host.gate();
    output.answers().forEach(gate::answered);
    host.confirmLeadership();
    gate.takeAnswers().forEach((to, it) -> router.send(to, ledger, new TaskFrame.Answers(it)));
    for (AnswerQueue.Read it : output.reads()) {
      resume(desk, host.read(it), answer -> gate.answered(it.caller(), List.of(answer)));
    }
    output.mail().forEach((to, letters) -> deliver(to, letters, desk));
  }

  /** Sends letters to another ledger. Without an answer, the desk sends them again. */
  private void deliver(int to, Letter.Batch letters, Desk desk) {
    resume(
        desk,
        parts
            .client()
            .open(to, number -> new Call.Deliver(number, letters), Optional.of(MAIL_TIMEOUT)),
        answer -> desk.delivered(to, (Answer.Delivered) answer));
  }

  /** Continues in a turn of this actor when a stage has completed. */
  private <T> void resume(Desk desk, CompletionStage<T> stage, Consumer<T> work) {
    stage.thenAccept(value -> self.tell(new Resumed(desk, () -> work.accept(value))));
  }

  @Override
  protected void tick() {
    updateSeal();
    host.checkProgress();
    host.desk()
        .ifPresent(desk -> {
          desk.tick(peer.present().get(), now()).ifPresent(it -> check(it, desk));
          desk.takeRuns().forEach(peer.recordRuns());
        });
  }

  /**
   * Closes the unused sessions of external programs, and tells the desk which of the other sessions
   * have ended. If that query fails, the next check repeats it.
   */
  private void check(Desk.Sessions outside, Desk desk) {
    outside.unused().forEach(sessions::close);
    resume(
        desk,
        sessions.endedAmong(outside.inUse()),
        ended -> {
          if (!ended.isEmpty()) {
            desk.sessionsEnded(ended);
          }
        });
  }

  @Override
  protected boolean isIdle() {
    return host.desk().map(Desk::isIdle).orElse(true);
  }

  @Override
  protected void onFailure(RuntimeException failure) {
    host.onFailure(failure);
  }

  @Override
  protected void onEnd() {
    host.detach();
  }
}
