package dev.mesh.task.service;

import dev.mesh.groups.calls.LeaderService;
import dev.mesh.lock.Locks;
import dev.mesh.persistence.machine.tasks.TaskMachine;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.RandomSource;
import dev.mesh.protocols.placement.HashPlacement;
import dev.mesh.protocols.tasks.Answer;
import dev.mesh.protocols.tasks.Answer.Reason;
import dev.mesh.protocols.tasks.Answer.TaskView;
import dev.mesh.protocols.tasks.Call;
import dev.mesh.protocols.tasks.desk.Desk;
import dev.mesh.protocols.tasks.desk.Desk.Lookup;
import dev.mesh.protocols.tasks.desk.DeskSettings;
import dev.mesh.protocols.tasks.desk.WorkerLiveness;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Hosts the ledger's {@link Desk}, the scheduler of all tasks, while this peer's replica leads:
 * proposes the desk's entries to the log, and passes committed entries back. Used only on the event
 * loop.
 */
final class DeskHost implements LeaderService {

  private final TaskNode node;
  private final TaskMachine machine;
  private final DeskSettings settings;
  private final Supplier<HashPlacement> ring;
  private final Locks sessions;
  private final RandomSource random = new SplittableRandom()::nextInt;
  private Optional<Desk> desk = Optional.empty();
  private Log log;
  private long term;
  private boolean proposing;
  private long lastEntryAt;

  DeskHost(
      TaskNode node,
      TaskMachine machine,
      DeskSettings settings,
      Supplier<HashPlacement> ring,
      Locks sessions) {
    this.sessions = sessions;
    this.node = node;
    this.machine = machine;
    this.settings = settings;
    this.ring = ring;
  }

  @Override
  public void begin(Log leadersLog, long leadersTerm) {
    log = leadersLog;
    term = leadersTerm;
    proposing = false;
    desk = Optional.of(new Desk(machine.state(), settings, ring.get(), random, node.now()));
    node.announceLeader(term);
    node.wake();
  }

  @Override
  public void end() {
    desk = Optional.empty();
  }

  /** Returns the desk; empty while another replica leads. */
  Optional<Desk> desk() {
    return desk;
  }

  void tick(WorkerLiveness present) {
    desk.flatMap(it -> it.tick(present, node.now())).ifPresent(this::check);
  }

  /**
   * Closes the unused sessions of external programs, and tells the desk which of the other sessions
   * have ended. If that query fails, the next check repeats it.
   */
  private void check(Desk.Sessions outside) {
    outside.unused().forEach(sessions::close);
    sessions
        .endedAmong(outside.inUse())
        .thenAccept(
            ended -> {
              if (!ended.isEmpty()) {
                node.run(() -> desk.ifPresent(it -> it.sessionsEnded(ended)));
              }
            });
  }

  /** Returns the Raft term in which the desk was created. */
  long term() {
    return term;
  }

  /**
   * Proposes the next entry to the log, unless too many are uncommitted or the latest one is too
   * recent.
   */
  void propose() {
    if (desk.isEmpty() || proposing) {
      return;
    }
    long now = System.nanoTime();
    if (desk.get().isEntryDue(now - lastEntryAt)) {
      desk.get()
          .takeEntry()
          .ifPresent(
              entry -> {
                proposing = true;
                lastEntryAt = now;
                log.propose(entry, new ProposedEntry(desk.get()));
              });
    }
  }

  /**
   * An entry that one desk has proposed. The outcome must not be reported to the desk of a later
   * term.
   */
  private final class ProposedEntry implements Proposal {
    private final Desk proposer;

    ProposedEntry(Desk proposer) {
      this.proposer = proposer;
    }

    private boolean isCurrent() {
      return desk.filter(it -> it == proposer).isPresent();
    }

    @Override
    public void accepted() {
      proposing &= !isCurrent();
    }

    /** Keeps the refused entry, to propose it again in the next turn of the {@link TaskNode}. */
    @Override
    public void refused() {
      if (isCurrent()) {
        proposing = false;
        proposer.putBack();
      }
    }

    @Override
    public void applied(Bytes verdicts) {
      if (isCurrent()) {
        proposer.committed(verdicts);
        node.wake();
      }
    }
  }

  /** Reads ended tasks. The stage completes on any thread, with the answer for the caller. */
  CompletionStage<Answer> answer(Lookup lookup) {
    if (lookup instanceof Lookup.Find find) {
      return machine
          .ended()
          .find(find.call(), find.id(), find.page())
          .thenApply(answer -> checked(find.call(), answer));
    }
    Lookup.AddEnded list = (Lookup.AddEnded) lookup;
    return machine.ended().complete(list.call(), list.open());
  }

  /**
   * Refuses a submission if an ended task with the same id has different content, and refuses to
   * retry a task whose payload is unknown.
   */
  private static Answer checked(Call call, Answer answer) {
    if (!(answer instanceof Answer.Found found)) {
      return answer;
    }
    TaskRecord task = found.task().record();
    if (call instanceof Call.Submit submit && !task.content().mayBeRepeatedBy(submit.content())) {
      return new Answer.Refused(call.number(), Reason.CONFLICT, Desk.conflict(task.id()));
    } else if (call instanceof Call.Retry && hasFailed(task) && task.content().isPayloadUnknown()) {
      String message =
          "task '%s' was migrated without its payload; submit it again under a new id"
              .formatted(task.id());
      return new Answer.Refused(call.number(), Reason.INVALID, message);
    }
    return answer;
  }

  private static boolean hasFailed(TaskRecord task) {
    return task.end().filter(end -> end.status() == Status.FAILED).isPresent();
  }

  /** Runs a task again if it has failed. Returns whether it had failed. */
  boolean reopen(PeerId caller, Call.Retry call, TaskView found) {
    TaskRecord task = found.record();
    boolean failed = hasFailed(task);
    if (failed && desk.isPresent()) {
      desk.get().reopen(caller, call, task, node.now());
      node.wake();
    }
    return failed;
  }
}
