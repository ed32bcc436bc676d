package dev.mesh.protocols.tasks.dispatch;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.placement.Requirement;
import dev.mesh.protocols.tasks.activity.RecentClaims;
import dev.mesh.protocols.tasks.books.AnswerQueue;
import dev.mesh.protocols.tasks.books.Books;
import dev.mesh.protocols.tasks.books.Drafts;
import dev.mesh.protocols.tasks.books.Drafts.Draft;
import dev.mesh.protocols.tasks.books.Pauses;
import dev.mesh.protocols.tasks.heads.LedgerClock;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Answer.Preview;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.WorkerCall;
import dev.mesh.protocols.tasks.messages.WorkerCall.Claim;
import dev.mesh.protocols.tasks.spec.Place;
import dev.mesh.protocols.tasks.spec.Position;
import dev.mesh.protocols.tasks.spec.TaskSpec;
import dev.mesh.protocols.tasks.spec.WorkerId;
import dev.mesh.protocols.tasks.state.LedgerState;
import dev.mesh.protocols.tasks.table.TaskRow;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Handles claims: requests for tasks from programs outside the mesh. These programs run tasks that
 * no peer has taken. A claimed task is awarded like any other. {@link Awards} takes the task back
 * when the program's session has ended.
 */
public final class Claims {
  /** Tasks are added to an answer until the answer reaches this size, in bytes. */
  private static final int MAX_ANSWER_BYTES = 256 * 1024;

  private static final int PREVIEW_BYTES = 400;
  private static final Comparator<Place> BY_PRIORITY =
      Comparator.<Place>comparingInt(it -> -it.line().priority()).thenComparing(Place.BY_RANK);

  /** A claim that has no task yet. */
  private record Waiting(PeerId caller, Claim claim, long until) {}

  /** An answer that grows until all its awards are committed. */
  private static final class Batch {
    final List<AwardedTask> awards = new ArrayList<>();
    int uncommitted;
    long bytes;
  }

  /** A claim that has tasks, but no answer yet. */
  private record Served(Waiting claim, Batch batch) {
    boolean hasRoom() {
      return batch.uncommitted < claim.claim().wanted().max() && batch.bytes < MAX_ANSWER_BYTES;
    }
  }

  /**
   * The program that gets a new task with its submission.
   *
   * @param committed takes the awarded task, or empty if the submission was refused
   */
  public record Winner(WorkerId worker, Consumer<Optional<TaskRecord>> committed) {}

  private final LedgerState state;
  private final TaskQueue queue;
  private final LedgerClock clock;
  private final Drafts drafts;
  private final Pauses pauses;
  private final AnswerQueue answers;
  private final WorkerAccounts workers;

  /** The programs whose awards are not committed yet. */
  private final Set<WorkerId> awarding = new HashSet<>();

  /** The sessions that were opened for a single claim, and have received tasks from this leader. */
  private final Set<String> ownSessions = new HashSet<>();

  /** The claims without an answer, oldest first. */
  private final List<Waiting> waiting = new ArrayList<>();

  /** The claims that get tasks with the submissions of one entry, and that entry. */
  private final List<Served> served = new ArrayList<>();

  private Optional<Draft> servedBy = Optional.empty();

  private final RecentClaims recent = new RecentClaims();

  /** The kinds of the tasks that programs have asked for by id. */
  private final RecentClaims recentById = new RecentClaims();

  /** The time of the latest {@link #assign(long)}. */
  private long assignedAt;

  Claims(Books books, TaskQueue queue, WorkerAccounts workers) {
    this.clock = books.clock();
    this.drafts = books.drafts();
    this.pauses = books.pauses();
    this.answers = books.answers();
    this.workers = workers;
    this.state = books.state();
    this.queue = queue;
  }

  public void add(PeerId caller, Claim claim, long until) {
    queue.asks(claim);
    if (awarding.contains(claim.worker())) {
      return; // a repeated call, which will be answered soon
    }
    List<AwardedTask> held = alreadyHeld(claim);
    if (!held.isEmpty()) {
      answers.send(caller, new Answer.Claimed(claim.number(), bounded(held)));
    } else {
      waiting.removeIf(it -> it.claim().worker().equals(claim.worker())); // a repeated call
      waiting.add(new Waiting(caller, claim, until));
    }
  }

  /** Ends a claim, and lets its tasks wait again. No worker counts as lost for these tasks. */
  public void withdraw(PeerId caller, WorkerCall.Withdraw call, Awards awards) {
    if (waiting.removeIf(it -> it.claim().worker().equals(call.worker()))) {
      answers.send(caller, new Answer.Claimed(call.worker().incarnation(), List.of()));
    }
    String why = "worker %s left before it got the task".formatted(call.worker().peer());
    for (String id : call.tasks()) {
      state
          .heldTask(id)
          .flatMap(task -> task.record().award())
          .filter(award -> award.worker().equals(call.worker()))
          .ifPresent(award -> awards.giveBack(id, award.token(), false, why));
    }
    answers.send(caller, new Answer.Claimed(call.number(), List.of()));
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

  private static boolean isHeldUnder(Optional<String> session, TaskRecord task) {
    return session.isPresent()
        && task.isHeld()
        && task.award().orElseThrow().worker().session().equals(session);
  }

  public Answer.Ready listReady(WorkerCall.ListReady call) {
    List<Preview> ready =
        queue.due(requirement -> isFor(call, requirement), call.limit()).stream()
            .sorted(call.capabilities().isPresent() ? Place.BY_RANK : BY_PRIORITY)
            .limit(call.limit())
            .map(it -> preview(state.openTask(it.position().id()).orElseThrow()))
            .toList();
    List<Preview> held =
        state.heldTasks().stream()
            .filter(task -> isHeldUnder(call.session(), task))
            .limit(call.limit())
            .map(Claims::preview)
            .toList();
    return new Answer.Ready(call.number(), ready, held);
  }

  private static boolean isFor(WorkerCall.ListReady call, Requirement requirement) {
    Set<String> kind = Set.of(requirement.kind());
    return (call.kinds().isEmpty() || call.kinds().containsAll(kind))
        && call.capabilities()
            .map(
                offered ->
                    new WorkerCall.Wanted(kind, offered, Optional.empty(), 1).accepts(requirement))
            .orElse(true);
  }

  /** A program may get the large values of a task with its claim. */
  private long largeBytesOf(String id) {
    return state.attachments().values().mayHaveAny()
        ? state.openTask(id).map(TaskRecord::largeBytes).orElse(0L)
        : 0;
  }

  private static Preview preview(TaskRecord task) {
    TaskSpec spec = task.content().readSpec();
    Bytes payload = task.content().payload();
    return new Preview(
        task.id(),
        Requirement.kindOf(spec.requirement()),
        spec.priority(),
        Bytes.wrap(payload.slice(0, Math.min(payload.length(), PREVIEW_BYTES)).toArray()));
  }

  /** Returns the tasks that were in an earlier answer to this claim. */
  private List<AwardedTask> held(WorkerId worker) {
    return state.heldTasks().stream()
        .filter(task -> task.award().orElseThrow().worker().equals(worker))
        .map(state::awardOf)
        .toList();
  }

  /**
   * Awards waiting tasks to the programs that want them, oldest claim first. Then wakes the oldest
   * claim that only watches, if a task is left for it, and answers the claims whose wait is over.
   */
  public void assign(long now) {
    assignedAt = now;
    if (!waiting.isEmpty()) {
      waiting.removeIf(it -> it.claim().wanted().max() > 0 && assign(it));
      Optional<Waiting> woken =
          waiting.stream()
              .filter(it -> it.claim().wanted().max() == 0 && queue.nextFor(it.claim()).isPresent())
              .findFirst();
      Predicate<Waiting> isOver =
          it ->
              it.until() <= now
                  || it.claim().wanted().task().isPresent()
                  || woken.equals(Optional.of(it));
      waiting.stream().filter(isOver).forEach(it -> answer(it, List.of()));
      waiting.removeIf(isOver);
    }
  }

  /**
   * Serves the claims whose next task no peer can run, and ranks before all that peers can.
   * Otherwise the later tasks of peers would take every permit of a limit that they share.
   */
  void assignAheadOfPeers() {
    waiting.forEach(it -> queue.asks(it.claim()));
    Optional<Place> ofPeers = waiting.isEmpty() ? Optional.empty() : queue.firstForPeers();
    if (ofPeers.isPresent()) {
      Predicate<Place> isAhead = it -> queue.isAhead(it, ofPeers.get());
      waiting.removeIf(it -> queue.nextFor(it.claim()).filter(isAhead).isPresent() && assign(it));
    }
  }

  /**
   * Chooses the oldest claim for a new task that no peer has taken. The award then needs no entry
   * of its own.
   *
   * @param draft the entry of the submission; a claim takes further tasks only from the same one
   */
  public Optional<Winner> choose(TaskSpec spec, long bytes, Draft draft) {
    if (!servedBy.equals(Optional.of(draft))) {
      served.clear();
    }
    Optional<Served> chosen =
        Stream.concat(served.stream(), waiting.stream().map(it -> new Served(it, new Batch())))
            .filter(it -> it.hasRoom() && queue.isNextFor(it.claim().claim(), spec))
            .findFirst();
    return chosen.map(
        it -> {
          WorkerId worker = it.claim().claim().worker();
          if (awarding.add(worker)) {
            waiting.remove(it.claim());
            served.add(it);
            servedBy = Optional.of(draft);
          }
          it.batch().uncommitted++;
          it.batch().bytes += bytes;
          return new Winner(worker, task -> committed(it.claim(), it.batch(), task));
        });
  }

  /**
   * Awards the next task of a key in the entry that ends the key's head, which saves one commit for
   * each task. The state refuses the award if that end does not count.
   */
  void awardNext(String id, int stateBytes) {
    TaskRow next = queue.waitingTask(id).orElse(null);
    Optional<Place> place = next == null ? Optional.empty() : next.ownTurn();
    if (place.isEmpty()) {
      return;
    }
    Optional<WorkerAccount> peer = queue.choose(next.id(), next.spec());
    Position position = place.get().position();
    if (peer.isPresent()) {
      queue.award(place.get(), peer.get(), true, () -> {});
    } else {
      choose(
              next.spec(),
              next.record().largeBytes() + position.bytes() + stateBytes,
              drafts.latest())
          .ifPresent(it -> queue.award(position, it.worker(), true, it.committed()));
    }
  }

  /** Awards tasks to a program, and returns whether there were any. */
  private boolean assign(Waiting it) {
    Batch batch = new Batch();
    while (new Served(it, batch).hasRoom()) {
      Optional<Place> next = queue.nextFor(it.claim());
      if (next.isEmpty()) {
        break;
      }
      awarding.add(it.claim().worker());
      batch.uncommitted++;
      batch.bytes += queue.bytesFor(it.claim(), next.get().position());
      batch.bytes += largeBytesOf(next.get().position().id());
      boolean isInTurn = it.claim().wanted().task().isEmpty() || !next.get().line().isFair();
      queue.award(
          next.get().position(), it.claim().worker(), isInTurn, task -> committed(it, batch, task));
    }
    return batch.uncommitted > 0;
  }

  private void committed(Waiting it, Batch batch, Optional<TaskRecord> awarded) {
    batch.uncommitted--;
    awarded.map(queue.caches()::awardOf).ifPresent(batch.awards::add);
    if (batch.uncommitted > 0) {
      return;
    }
    awarding.remove(it.claim().worker());
    if (batch.awards.isEmpty()) {
      waiting.add(0, it); // others took the last permits, or the tasks have ended
    } else {
      it.claim()
          .worker()
          .session()
          .filter(any -> it.claim().ownsSession())
          .ifPresent(ownSessions::add);
      answer(it, withKeyBatches(batch));
    }
  }

  /** Fills the room that an answer has left with the next tasks of its keys. */
  private List<AwardedTask> withKeyBatches(Batch answer) {
    List<AwardedTask> all = new ArrayList<>(answer.awards.size());
    long room = MAX_ANSWER_BYTES - answer.bytes;
    for (AwardedTask award : answer.awards) {
      AwardedTask whole = queue.withBatch(award, room);
      room -= whole.entries().size() == award.entries().size() ? 0 : whole.bytes() - award.bytes();
      all.add(whole);
    }
    return all;
  }

  private void answer(Waiting it, List<AwardedTask> tasks) {
    Claim claim = it.claim();
    if (claim.wanted().task().isEmpty()) {
      recent.add(claim.worker().peer().value(), claim.wanted().kinds(), assignedAt);
    } else {
      claim
          .wanted()
          .task()
          .flatMap(state::findBrief)
          .ifPresent(task -> recentById.add("", Set.of(task.kind()), assignedAt));
    }
    queue.asks(claim);
    answers.send(it.caller(), new Answer.Claimed(claim.number(), bounded(tasks)));
  }

  /**
   * Leaves out the histories that make an answer too large, so that the program reads them itself.
   * This happens only if the program was expected to have them in its cache.
   */
  private static List<AwardedTask> bounded(List<AwardedTask> tasks) {
    List<AwardedTask> some = new ArrayList<>(tasks.size());
    long bytes = 0;
    for (AwardedTask task : tasks) {
      boolean fits = bytes < 2 * MAX_ANSWER_BYTES || task.entries().isEmpty();
      some.add(fits ? task : task.with(List.of(), true));
      bytes += task.bytes();
    }
    return some;
  }

  /** Visits the programs that wait for tasks or have recently asked, each with the wanted kinds. */
  public void forEachProgram(long now, BiConsumer<String, Set<String>> visitor) {
    recent.forEach(now, visitor);
    waiting.forEach(
        it -> visitor.accept(it.claim().worker().peer().value(), it.claim().wanted().kinds()));
  }

  /** Returns whether a peer offers to run such tasks, or a program has recently asked for some. */
  boolean hasAnyWorkerFor(Bytes requirement) {
    Requirement wanted = Requirement.fromBytes(requirement);
    return !pauses.isPaused(wanted.kind())
        && (workers.hasWorkerFor(wanted) || isWanted(wanted.kind(), clock.steady()));
  }

  /** Returns whether a program waits for tasks of a kind, or has recently asked for one. */
  private boolean isWanted(String kind, long now) {
    return recent.has(kind, now)
        || recentById.has(kind, now)
        || waiting.stream().anyMatch(it -> it.claim().wanted().kinds().contains(kind));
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
    return waiting.isEmpty() && ownSessions.isEmpty();
  }
}
