package dev.mesh.protocols.tasks.dispatch;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.placement.Requirement;
import dev.mesh.protocols.tasks.activity.Minute;
import dev.mesh.protocols.tasks.bids.Markets;
import dev.mesh.protocols.tasks.bids.OpenClaim;
import dev.mesh.protocols.tasks.bids.ProgramBid;
import dev.mesh.protocols.tasks.bids.ProgramBids;
import dev.mesh.protocols.tasks.bids.WorkerAccounts;
import dev.mesh.protocols.tasks.books.AnswerQueue;
import dev.mesh.protocols.tasks.books.Books;
import dev.mesh.protocols.tasks.books.Pauses;
import dev.mesh.protocols.tasks.heads.LedgerClock;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.WorkerCall;
import dev.mesh.protocols.tasks.messages.WorkerCall.Claim;
import dev.mesh.protocols.tasks.spec.WorkerId;
import dev.mesh.protocols.tasks.state.LedgerState;
import dev.mesh.protocols.tasks.table.TaskRow;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Keeps and answers claims: the requests for tasks from programs outside the mesh. A waiting claim
 * is a bid, for which {@link TaskQueue} may award tasks.
 */
public final class Claims {
  private final LedgerState state;
  private final LedgerClock clock;
  private final Pauses pauses;
  private final AnswerQueue answers;
  private final WorkerAccounts peers;
  private final ProgramBids programs;
  private final WorkerCaches caches;
  private final KeyBatches batches;

  /** The claims without an answer, oldest first. */
  private final Map<WorkerId, OpenClaim> open = new LinkedHashMap<>();

  /** The claims that have got tasks since the last entry was taken. */
  private final List<OpenClaim> served = new ArrayList<>();

  /** The sessions that were opened for a single claim, and have received tasks from this leader. */
  private final Set<String> ownSessions = new HashSet<>();

  Claims(Books books, Markets markets, WorkerCaches caches, KeyBatches batches) {
    this.state = books.state();
    this.clock = books.clock();
    this.pauses = books.pauses();
    this.answers = books.answers();
    this.peers = markets.peers();
    this.programs = markets.programs();
    this.caches = caches;
    this.batches = batches;
  }

  public void add(PeerId caller, Claim claim, WorkerCall.Load load, long until) {
    OpenClaim earlier = open.get(claim.worker());
    if (earlier != null && earlier.uncommitted() > 0) {
      return; // a repeated call, which will be answered soon
    }
    List<AwardedTask> held = alreadyHeld(claim);
    if (!held.isEmpty()) {
      answers.send(caller, new Answer.Claimed(claim.number(), bounded(held)));
      return;
    } else if (earlier != null) {
      earlier.bid.remove(earlier);
    }
    open.put(claim.worker(), programs.open(caller, claim, load, until));
  }

  /** Ends a claim that has no task. */
  public void withdraw(WorkerId worker) {
    OpenClaim it = open.get(worker);
    if (it != null && it.uncommitted() == 0) {
      answerWithoutTasks(it);
      if (!it.isWatch()) { // a watch also ends when another ledger has a task
        it.bid.leave();
      }
    }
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
          .flatMap(state::heldTask)
          .map(TaskRow::record)
          .filter(task -> isHeldUnder(claim.worker().session(), task))
          .map(state::awardOf)
          .stream()
          .toList();
    }
    return claim.repeated() ? held(claim.worker()) : List.of();
  }

  public static boolean isHeldUnder(Optional<String> session, TaskRecord task) {
    return session.isPresent()
        && task.isHeld()
        && task.award().orElseThrow().worker().session().equals(session);
  }

  /** Returns the tasks that were in an earlier answer to this claim. */
  private List<AwardedTask> held(WorkerId worker) {
    return state.heldTasks().stream()
        .filter(task -> task.award().orElseThrow().worker().equals(worker))
        .map(state::awardOf)
        .toList();
  }

  /** Returns the claims for single tasks that have not got them yet. */
  List<OpenClaim> byId() {
    List<OpenClaim> claims = new ArrayList<>();
    for (OpenClaim it : open.values()) {
      if (it.isById() && it.uncommitted() == 0) {
        claims.add(it);
      }
    }
    return claims;
  }

  /** Adds a task of about this size to the answer of a claim. */
  Winner pledge(OpenClaim it, long bytes) {
    if (it.uncommitted() == 0) {
      served.add(it);
    }
    it.pledge(bytes);
    return new Winner(it.claim.worker(), task -> committed(it, task));
  }

  /** Tells a program that only watches that there is a task for it. */
  void wake(ProgramBid program) {
    program
        .watch()
        .ifPresent(it -> {
          answerWithoutTasks(it);
          program.expect();
        });
  }

  /** Ends a round of awards: served claims take no more tasks, and those whose wait is over end. */
  void settle() {
    served.forEach(it -> it.bid.remove(it));
    served.clear();
    List<OpenClaim> over = new ArrayList<>();
    for (OpenClaim it : open.values()) {
      if (it.uncommitted() == 0 && (it.until <= clock.steady() || it.isById())) {
        over.add(it);
      }
    }
    over.forEach(this::answerWithoutTasks);
  }

  private void committed(OpenClaim it, Optional<TaskRecord> awarded) {
    if (awarded.isPresent()) {
      programs.holds(it.bid, awarded.get().id());
      it.awards.add(caches.awardOf(awarded.get()));
    }
    it.release();
    if (it.uncommitted() == 0 && it.awards.isEmpty()) {
      it.bid.add(it); // others took the last permits, or the tasks have ended
    } else if (it.uncommitted() == 0) {
      it.claim.worker().session().filter(any -> it.claim.ownsSession()).ifPresent(ownSessions::add);
      answer(it, withKeyBatches(it));
    }
  }

  private void answerWithoutTasks(OpenClaim it) {
    it.bid.remove(it);
    answer(it, List.of());
  }

  private void answer(OpenClaim it, List<AwardedTask> tasks) {
    open.remove(it.claim.worker());
    answers.send(it.caller, new Answer.Claimed(it.claim.number(), bounded(tasks)));
  }

  /** Fills the room that an answer has left with the next tasks of its keys. */
  private List<AwardedTask> withKeyBatches(OpenClaim answer) {
    List<AwardedTask> all = new ArrayList<>(answer.awards.size());
    long room = OpenClaim.MAX_ANSWER_BYTES - answer.bytes();
    for (AwardedTask award : answer.awards) {
      AwardedTask whole = batches.offer(award, room);
      room -= whole.entries().size() == award.entries().size() ? 0 : whole.bytes() - award.bytes();
      all.add(whole);
    }
    return all;
  }

  /**
   * Leaves out the histories that make an answer too large, so that the program reads them itself.
   * This happens only if the program was expected to have them in its cache.
   */
  private static List<AwardedTask> bounded(List<AwardedTask> tasks) {
    List<AwardedTask> some = new ArrayList<>(tasks.size());
    long bytes = 0;
    for (AwardedTask task : tasks) {
      boolean fits = bytes < 2 * OpenClaim.MAX_ANSWER_BYTES || task.entries().isEmpty();
      some.add(fits ? task : task.with(List.of(), true));
      bytes += task.bytes();
    }
    return some;
  }

  /** Returns whether a peer offers to run such tasks, or a program has recently asked for some. */
  boolean hasAnyWorkerFor(Bytes requirement) {
    Requirement wanted = Requirement.fromBytes(requirement);
    return !pauses.isPaused(wanted.kind())
        && (peers.hasWorkerFor(wanted) || isWanted(wanted.kind()));
  }

  private boolean isWanted(String kind) {
    return programs
        .all()
        .anyMatch(it ->
            it.kinds().contains(kind)
                && it.silentMillis() <= Minute.MILLIS
                && !it.isDraining(kind));
  }

  /**
   * Returns the sessions that were opened for a single claim and no longer hold a task, and forgets
   * them.
   */
  public Set<String> takeUnusedSessions(Set<String> inUse) {
    Set<String> unused = new HashSet<>(ownSessions);
    unused.removeAll(inUse);
    ownSessions.removeAll(unused);
    return unused;
  }

  /** Returns whether no program waits for tasks, and no session remains to be closed. */
  public boolean isEmpty() {
    return open.isEmpty() && ownSessions.isEmpty();
  }
}
