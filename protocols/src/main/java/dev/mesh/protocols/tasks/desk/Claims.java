package dev.mesh.protocols.tasks.desk;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.placement.Requirement;
import dev.mesh.protocols.tasks.Answer;
import dev.mesh.protocols.tasks.Answer.Preview;
import dev.mesh.protocols.tasks.Call;
import dev.mesh.protocols.tasks.Call.Claim;
import dev.mesh.protocols.tasks.Orders.AwardedTask;
import dev.mesh.protocols.tasks.ledger.LedgerState;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskSpec;
import dev.mesh.protocols.tasks.ledger.WorkerId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiConsumer;

/**
 * Handles claims: requests for tasks from programs outside the mesh. These programs run tasks that
 * no peer has taken. A claimed task is awarded like any other. {@link Awards} takes the task back
 * when the program's session has ended.
 */
final class Claims {
  /** Tasks are added to an answer until the answer reaches this size, in bytes. */
  private static final int MAX_ANSWER_BYTES = 256 * 1024;

  private static final int PREVIEW_BYTES = 400;
  private static final Comparator<Listed> BY_PRIORITY =
      Comparator.<Listed>comparingInt(it -> -it.spec().priority())
          .thenComparing(it -> it.task().id());
  private static final Comparator<Listed> BY_PLACE =
      Comparator.<Listed>comparingLong(it -> WaitingTasks.place(it.task(), it.spec()))
          .thenComparingLong(it -> it.task().order())
          .thenComparing(it -> it.task().id());

  /** A task that {@link #listReady} may list. */
  private record Listed(TaskRecord task, TaskSpec spec) {}

  /** A claim that has no task yet. */
  private record Waiting(PeerId caller, Claim claim, long until) {}

  /** An answer that grows until all its awards are committed. */
  private static final class Batch {
    final List<AwardedTask> awards = new ArrayList<>();
    int uncommitted;
    long bytes;
  }

  private final LedgerState state;
  private final TaskQueue queue;
  private final BiConsumer<PeerId, Answer> answers;

  /** The programs whose awards are not committed yet. */
  private final Set<WorkerId> awarding = new HashSet<>();

  /** The sessions that were opened for a single claim, and have received tasks from this leader. */
  private final Set<String> ownSessions = new HashSet<>();

  /** The claims without an answer, oldest first. */
  private final List<Waiting> waiting = new ArrayList<>();

  /**
   * @param answers sends an answer to a caller
   */
  Claims(LedgerState state, TaskQueue queue, BiConsumer<PeerId, Answer> answers) {
    this.state = state;
    this.queue = queue;
    this.answers = answers;
  }

  void add(PeerId caller, Claim claim, long until) {
    if (awarding.contains(claim.worker())) {
      return; // a repeated call, which will be answered soon
    }
    List<AwardedTask> held = alreadyHeld(claim);
    if (!held.isEmpty()) {
      answers.accept(caller, new Answer.Claimed(claim.number(), held));
    } else {
      waiting.removeIf(it -> it.claim().worker().equals(claim.worker())); // a repeated call
      waiting.add(new Waiting(caller, claim, until));
    }
  }

  /** Ends a claim, and lets its tasks wait again. No worker counts as lost for these tasks. */
  void withdraw(PeerId caller, Call.Withdraw call, Awards awards) {
    if (waiting.removeIf(it -> it.claim().worker().equals(call.worker()))) {
      answers.accept(caller, new Answer.Claimed(call.worker().incarnation(), List.of()));
    }
    String why = "worker %s left before it got the task".formatted(call.worker().peer());
    for (String id : call.tasks()) {
      state
          .openTask(id)
          .filter(TaskRecord::isHeld)
          .flatMap(TaskRecord::award)
          .filter(award -> award.worker().equals(call.worker()))
          .ifPresent(award -> awards.giveBack(id, award.token(), false, why));
    }
    answers.accept(caller, new Answer.Claimed(call.number(), List.of()));
  }

  /**
   * Returns the wanted tasks that the program already holds. The program may have missed the
   * earlier answer.
   */
  private List<AwardedTask> alreadyHeld(Claim claim) {
    if (claim.wanted().task().isPresent()) {
      return claim
          .wanted()
          .task()
          .flatMap(state::openTask)
          .filter(task -> isHeldUnder(claim.worker().session(), task))
          .map(AwardedTask::of)
          .stream()
          .toList();
    }
    return claim.repeated() ? held(claim.worker()) : List.of();
  }

  private static boolean isHeldUnder(Optional<String> session, TaskRecord task) {
    return session.isPresent()
        && task.isHeld()
        && task.award().orElseThrow().worker().session().equals(session);
  }

  Answer.Ready listReady(Call.ListReady call) {
    Comparator<Listed> order = call.capabilities().isPresent() ? BY_PLACE : BY_PRIORITY;
    TreeSet<Listed> ready = new TreeSet<>(order);
    List<Preview> held = new ArrayList<>();
    for (TaskRecord task : state.openTasks()) {
      Listed next = new Listed(task, task.content().readSpec());
      if (isHeldUnder(call.session(), task) && held.size() < call.limit()) {
        held.add(preview(task));
      } else if ((ready.size() < call.limit() || order.compare(next, ready.last()) < 0)
          && isReadyFor(call, next)) {
        ready.add(next);
        if (ready.size() > call.limit()) {
          ready.pollLast();
        }
      }
    }
    return new Answer.Ready(
        call.number(), ready.stream().map(it -> preview(it.task())).toList(), held);
  }

  private boolean isReadyFor(Call.ListReady call, Listed it) {
    String kind = Requirement.kindOf(it.spec().requirement());
    return (call.kinds().isEmpty() || call.kinds().contains(kind))
        && queue.isReady(it.task(), kind)
        && call.capabilities()
            .map(offered -> new Call.Wanted(Set.of(kind), offered, Optional.empty(), 1))
            .map(wanted -> wanted.accepts(Requirement.fromBytes(it.spec().requirement())))
            .orElse(true);
  }

  private static Preview preview(TaskRecord task) {
    TaskSpec spec = task.content().readSpec();
    Bytes payload = task.content().payload();
    return new Preview(
        task.id(),
        Requirement.kindOf(spec.requirement()),
        spec.priority(),
        payload.slice(0, Math.min(payload.length(), PREVIEW_BYTES)));
  }

  /** Returns the tasks that were in an earlier answer to this claim. */
  private List<AwardedTask> held(WorkerId worker) {
    return state.openTasks().stream()
        .filter(TaskRecord::isHeld)
        .filter(task -> task.award().orElseThrow().worker().equals(worker))
        .map(AwardedTask::of)
        .toList();
  }

  /** Awards waiting tasks to the programs that want them, oldest claim first. */
  void assign() {
    waiting.removeIf(this::assign);
  }

  /**
   * Awards tasks to a program, and returns whether its claim is done. A claim for a specific task
   * does not wait.
   */
  private boolean assign(Waiting it) {
    Batch batch = new Batch();
    int taken = 0;
    while (taken < it.claim().wanted().max() && batch.bytes < MAX_ANSWER_BYTES) {
      Optional<TaskRecord> next = queue.take(it.claim().wanted());
      if (next.isEmpty()) {
        break;
      }
      taken++;
      awarding.add(it.claim().worker());
      batch.uncommitted++;
      batch.bytes += next.get().bytes();
      queue.award(next.get().id(), it.claim().worker(), task -> committed(it, batch, task));
    }
    if (taken == 0 && it.claim().wanted().task().isPresent()) {
      answers.accept(it.caller(), new Answer.Claimed(it.claim().number(), List.of()));
      return true;
    }
    return taken > 0;
  }

  private void committed(Waiting it, Batch batch, Optional<TaskRecord> awarded) {
    batch.uncommitted--;
    awarded.map(AwardedTask::of).ifPresent(batch.awards::add);
    if (batch.uncommitted == 0) {
      awarding.remove(it.claim().worker());
      if (it.claim().ownsSession()) {
        it.claim().worker().session().ifPresent(ownSessions::add);
      }
      answers.accept(it.caller(), new Answer.Claimed(it.claim().number(), batch.awards));
    }
  }

  /** Answers the claims whose wait is over. */
  void tick(long now) {
    assign(); // a claim that does not wait may have arrived since the last assign()
    for (Waiting it : List.copyOf(waiting)) {
      if (it.until() <= now) {
        waiting.remove(it);
        answers.accept(it.caller(), new Answer.Claimed(it.claim().number(), List.of()));
      }
    }
  }

  /**
   * Returns the sessions that were opened for a single claim and no longer hold a task, and forgets
   * them.
   */
  Set<String> takeUnusedSessions(Set<String> inUse) {
    Set<String> unused = new HashSet<>(ownSessions);
    unused.removeAll(inUse);
    ownSessions.removeAll(unused);
    return unused;
  }

  /** Returns whether no program waits for tasks, and no session remains to be closed. */
  boolean isEmpty() {
    return waiting.isEmpty() && ownSessions.isEmpty();
  }
}
