package dev.mesh.protocols.tasks.desk;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.tasks.Answer;
import dev.mesh.protocols.tasks.Call.Claim;
import dev.mesh.protocols.tasks.Orders.AwardedTask;
import dev.mesh.protocols.tasks.ledger.LedgerState;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.WorkerId;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;

/**
 * The claims of programs outside the mesh, which run tasks that no peer has taken. A claimed task
 * is awarded like any other. {@link Awards} takes it back when the program's session has ended.
 */
final class Claims {
  /** Tasks are added to an answer while it is smaller than this. */
  private static final int MAX_ANSWER_BYTES = 256 * 1024;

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

  /** The sessions that were opened for a single claim, and have got tasks from this leader. */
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
    List<AwardedTask> held = claim.repeated() ? held(claim.worker()) : List.of();
    if (!held.isEmpty()) {
      answers.accept(caller, new Answer.Claimed(claim.number(), held));
    } else {
      waiting.removeIf(it -> it.claim().worker().equals(claim.worker())); // a repeated call
      waiting.add(new Waiting(caller, claim, until));
    }
  }

  /** Returns the tasks that an earlier answer to this claim had. */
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
   * Awards tasks to a program, and returns whether its claim is done. A claim for a certain task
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
