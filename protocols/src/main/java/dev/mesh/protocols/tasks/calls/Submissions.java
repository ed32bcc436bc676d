package dev.mesh.protocols.tasks.calls;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.placement.Requirement;
import dev.mesh.protocols.tasks.books.AnswerQueue;
import dev.mesh.protocols.tasks.books.Books;
import dev.mesh.protocols.tasks.books.DiskShares;
import dev.mesh.protocols.tasks.books.Drafts;
import dev.mesh.protocols.tasks.books.Drafts.Draft;
import dev.mesh.protocols.tasks.books.ValueReferences;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.protocols.tasks.dispatch.AttemptTimeouts;
import dev.mesh.protocols.tasks.dispatch.Dispatch;
import dev.mesh.protocols.tasks.dispatch.TaskQueue;
import dev.mesh.protocols.tasks.dispatch.Winner;
import dev.mesh.protocols.tasks.heads.LedgerClock;
import dev.mesh.protocols.tasks.heads.Queues;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Answer.Reason;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.spec.LedgerId;
import dev.mesh.protocols.tasks.spec.Predecessors;
import dev.mesh.protocols.tasks.spec.Serial;
import dev.mesh.protocols.tasks.spec.TaskSpec;
import dev.mesh.protocols.tasks.spec.WorkerId;
import dev.mesh.protocols.tasks.state.LedgerState;
import dev.mesh.protocols.tasks.table.TaskRow;
import dev.mesh.protocols.tasks.workflows.ProxiedChildren;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Accepts new tasks into the ledger, or refuses them. */
final class Submissions {
  /**
   * If the previous call of a task is forgotten, its caller sends the task again a moment later.
   */
  private static final int MAX_IN_ORDER = 10_000;

  private record Sender(PeerId caller, long call) {}

  private final LedgerId ledger;
  private final LedgerClock clock;
  private final Queues queues;
  private final Drafts drafts;
  private final DiskShares shares;
  private final ValueReferences references;
  private final AnswerQueue answers;
  private final TaskQueue queue;
  private final AttemptTimeouts timeouts;
  private final LedgerState state;
  private final Waiters waiters;
  private final Replies replies;

  /** How often each id is submitted in entries that are not committed yet. */
  private final Map<String, Integer> uncommitted = new HashMap<>();

  /** For each kind, the uncommitted tasks without a worker. No claim gets a later one first. */
  private final Map<String, Integer> unplaced = new HashMap<>();

  /** How many uncommitted tasks each key has. */
  private final Map<String, Integer> joining = new HashMap<>();

  /** The latest calls for tasks with keys that have overtaken no earlier call, oldest first. */
  private final Set<Sender> inOrder = new LinkedHashSet<>();

  Submissions(Books books, Dispatch dispatch, Waiters waiters, Replies replies) {

    this.ledger = books.ledger();
    this.clock = books.clock();
    this.queues = books.queues();
    this.drafts = books.drafts();
    this.shares = books.shares();
    this.references = books.references();
    this.answers = books.answers();
    this.queue = dispatch.queue();
    this.timeouts = dispatch.timeouts();
    this.state = books.state();
    this.waiters = waiters;
    this.replies = replies;
  }

  void submit(PeerId caller, Call.SubmitAfter call) {
    submitBehind(caller, call, isSubmitted(call.previous()));
  }

  void submit(PeerId caller, Call.SubmitAfterCall call) {
    submitBehind(caller, call.submit(), inOrder.contains(new Sender(caller, call.previousCall())));
  }

  private static Optional<Change.StartAgain> asStartAgain(Call.Submit call) {
    return call.again().map(it -> new Change.StartAgain(call.id(), call.content(), it));
  }

  private boolean isRepeated(Change.StartAgain change) {
    return state.reusedIds().verdictOnRepeat(change).isPresent();
  }

  private boolean isSubmitted(String id) {
    return uncommitted.containsKey(id) || state.isKnown(id);
  }

  /** Only a repeated task may overtake the caller's previous one, because it changes nothing. */
  private void submitBehind(PeerId caller, Call.SubmitAfter call, boolean isInOrder) {
    String id = call.submit().id();
    if (isInOrder
        || asStartAgain(call.submit()).map(this::isRepeated).orElseGet(() -> isSubmitted(id))) {
      submit(caller, call.submit(), isInOrder);
    } else {
      String message =
          "task '%s' was not accepted, because task '%s' of the same key was not; submit both again, in their order"
              .formatted(id, call.previous());
      answers.refuse(caller, call, Reason.OVERTAKEN, message);
    }
  }

  void submit(PeerId caller, Call.Submit call) {
    submit(caller, call, true);
  }

  private void submit(PeerId caller, Call.Submit call, boolean isInOrder) {
    try {
      // In the log, an unreadable task would stop the replicas.
      TaskSpec.checkReadable(call.content().spec());
    } catch (BinaryReader.MalformedException e) {
      String message =
          "the ledger's leader cannot read task '%s': %s; run the same build at all peers"
              .formatted(call.id(), e.getMessage());
      answers.refuse(caller, call, Reason.INVALID, message);
      return;
    }
    TaskSpec spec = call.content().readSpec();
    String kind = Requirement.kindOf(spec.requirement());
    long bytes = TaskRecord.bytes(call.id(), call.content());
    boolean isKnown = state.isKnown(call.id());
    boolean addsTask = asStartAgain(call).map(state.reusedIds()::needsNewTask).orElse(!isKnown);
    Optional<Answer.Refused> refusal =
        references
            .refusal(call.content().payload())
            .map(why -> new Answer.Refused(call.number(), Reason.INVALID, why))
            .or(() ->
                addsTask
                    ? obstacle(call).or(() -> objection(call, spec, kind, bytes))
                    : Optional.empty());
    if (refusal.isPresent()) {
      answers.send(caller, refusal.get());
    } else {
      submit(caller, call, spec, kind, isKnown);
      if (isInOrder && spec.serial().isPresent()) {
        rememberInOrder(new Sender(caller, call.number()));
      }
    }
  }

  /** Returns why a task cannot take the id of an ended one, if it asks for that. */
  private Optional<Answer.Refused> obstacle(Call.Submit call) {
    return call.again()
        .flatMap(any -> state.reusedIds().obstacle(call.id(), call.content().readKind()))
        .map(it ->
            new Answer.Refused(
                call.number(), it.isTemporary() ? Reason.ENDING : Reason.CONFLICT, it.text()));
  }

  private void rememberInOrder(Sender call) {
    inOrder.add(call);
    if (inOrder.size() > MAX_IN_ORDER) {
      inOrder.remove(inOrder.iterator().next());
    }
  }

  /**
   * Tells later submissions that another change may add a task with this id, until the returned
   * action has run.
   */
  Runnable reserve(String id) {
    uncommitted.merge(id, 1, Integer::sum);
    return () -> release(id);
  }

  private void release(String id) {
    uncommitted.computeIfPresent(id, (same, count) -> count == 1 ? null : count - 1);
  }

  /** Returns why the ledger cannot take a new task now. */
  Optional<Answer.Refused> objection(Call.Submit call, TaskSpec spec, String kind, long bytes) {
    if (spec.deadline() <= clock.wall()) {
      String deadline = Instant.ofEpochMilli(spec.deadline()).toString();
      String message = "the deadline of task '%s', %s, has passed".formatted(call.id(), deadline);
      return Optional.of(new Answer.Refused(call.number(), Reason.INVALID, message));
    } else if (!shares.hasRoom(kind, bytes, 0)
        && !shares.hasRoom(kind, bytes, openAncestors(call.id()))) {
      return Optional.of(new Answer.Refused(call.number(), Reason.FULL, whyFull(kind, bytes)));
    } else if (spec.serial()
        .filter(it -> state.keys().waiting(it.key()) >= state.bounds().keyQueue())
        .isPresent()) {
      return Optional.of(
          new Answer.Refused(
              call.number(),
              Reason.KEY_FULL,
              ProxiedChildren.whyFull(spec.serial().get().key(), state.bounds())));
    } else if (spec.tenant()
        .filter(it -> !shares.hasRoom(state.tenants().get(kind, it.name()), bytes))
        .isPresent()) {
      String message =
          "the open tasks of tenant '%s' fill its share of the disk for kind '%s'; submit again when some have ended, or give the mesh more space (mesh.tasks.max-open-bytes)"
              .formatted(spec.tenant().get().name(), kind);
      return Optional.of(new Answer.Refused(call.number(), Reason.FULL, message));
    } else if (!queues.hasLineFor(spec.requirement())) {
      String message =
          "tasks wait with %s combinations of kind, capabilities and priority; use fewer, or submit again when some tasks have ended"
              .formatted(state.bounds().lines());
      return Optional.of(new Answer.Refused(call.number(), Reason.FULL, message));
    }
    return Optional.empty();
  }

  String whyFull(String kind, long bytes) {
    return shares.whyBeyondQuota(kind, bytes).orElseGet(() -> whyShareIsFull(kind));
  }

  private String whyShareIsFull(String kind) {
    int ledgers = ledger.count();
    String where = ledgers == 1 ? "" : " in one of the %s ledgers".formatted(ledgers);
    if (shares.used(kind) == 0) {
      return "the task is larger than what the other kinds leave as the share of the disk for kind '%s'%s; 'mesh status' names the kinds that take most; submit again when some of their tasks have ended, or give the mesh more space (mesh.tasks.max-open-bytes)"
          .formatted(kind, where);
    }
    return "%s tasks of kind '%s' are open%s, and their %s bytes fill the kind's share of the disk; submit again when some have ended, or give the mesh more space (mesh.tasks.max-open-bytes)"
        .formatted(state.kinds().of(kind).open(), kind, where, shares.used(kind));
  }

  /**
   * Counts the open ancestors of task {@code id}: the task whose handler started it, that task's
   * parent, and so on. The id of a task begins with the ids of these ancestors.
   */
  private int openAncestors(String id) {
    int count = 0;
    String parent = id;
    while (parent.contains(":")) {
      parent = parent.substring(0, parent.lastIndexOf(':'));
      count += state.findBrief(parent).filter(it -> it.record().isOpen()).isPresent() ? 1 : 0;
    }
    return count;
  }

  private void submit(
      PeerId caller, Call.Submit call, TaskSpec spec, String kind, boolean isKnown) {
    long bytes = TaskRecord.bytes(call.id(), call.content());
    // An uncommitted entry may start a child with the same id, which has a colon.
    boolean isNew =
        uncommitted.merge(call.id(), 1, Integer::sum) == 1 && !isKnown && !call.id().contains(":");
    Optional<String> key = spec.serial().map(Serial::key);
    boolean mayStart =
        key.isEmpty()
            || (joining.merge(key.get(), 1, Integer::sum) == 1
                && state.keys().head(key.get()).isEmpty());
    Optional<Change.StartAgain> again = asStartAgain(call);
    Optional<Winner> winner =
        mayStart && again.isEmpty()
            ? queue.choose(
                call.id(),
                spec,
                bytes + LargeValue.lengthBehind(call.content().payload()),
                !isKnown && !unplaced.containsKey(kind))
            : Optional.empty();
    shares.addUncommitted(kind, spec.tenant(), bytes);
    int stateBytes =
        key.filter(any -> mayStart).map(it -> state.keys().state(it).length()).orElse(0);
    long movedBytes = again.isPresent() && isKnown ? state.bounds().lotBytes() : 0;
    Draft draft = drafts.latest(Drafts.workOfAdding(call.content()) + stateBytes + movedBytes);
    Optional<WorkerId> worker = winner.map(Winner::worker);
    if (worker.isEmpty() && mayStart) {
      unplaced.merge(kind, 1, Integer::sum);
    }
    draft.entry.add(
        again.isPresent()
            ? again.get()
            : new Change.Submit(call.id(), call.content(), worker, isNew));
    if (isNew && !mayStart && call.untilEnd() && joinsBacklog(spec.serial().orElseThrow())) {
      draft.markNotUrgent();
    }
    draft.then(verdict -> {
      release(call.id());
      key.ifPresent(
          it -> joining.computeIfPresent(it, (same, count) -> count == 1 ? null : count - 1));
      shares.addUncommitted(kind, spec.tenant(), -bytes);
      Optional<TaskRecord> awarded =
          verdict == Verdict.DONE && worker.isPresent()
              ? state.heldTask(call.id()).map(TaskRow::record)
              : Optional.empty();
      if (winner.isPresent()) {
        awarded
            .filter(any -> worker.get().isOutside())
            .ifPresent(it -> timeouts.started(it.id(), clock.wall()));
        winner.get().committed().accept(awarded);
      } else if (mayStart) {
        unplaced.computeIfPresent(kind, (any, count) -> count == 1 ? null : count - 1);
      }
      submitted(caller, call, spec, verdict);
    });
  }

  /**
   * Returns whether another task already waits for the key. A commit for the new task alone would
   * not bring its end nearer, and would delay the result of the key's head.
   */
  private boolean joinsBacklog(Serial serial) {
    return serial.mode() == Serial.Mode.QUEUE && state.keys().waiting(serial.key()) > 0;
  }

  private void submitted(PeerId caller, Call.Submit call, TaskSpec spec, Verdict verdict) {
    if (verdict == Verdict.CONFLICT) {
      answers.send(caller, conflict(call));
    } else if (verdict == Verdict.STALE && call.again().isPresent()) {
      inOrder.remove(new Sender(caller, call.number()));
      submit(caller, call); // names the obstacle, unless that has gone with the end of the entry

    } else if (verdict == Verdict.NO_PREDECESSOR) {
      answers.refuse(caller, call, Reason.NO_PREDECESSOR, noPredecessor(call.id(), spec.after()));
    } else {
      Optional<TaskRow> open = state.findBrief(call.id()).filter(it -> it.record().isOpen());
      // A task that has given way is cancelled in a moment, and that end is the answer.
      boolean isDropped = open.filter(it -> it.seat().isUnwanted()).isPresent();
      if (open.isPresent() && (call.untilEnd() || isDropped)) {
        waiters.add(call.id(), caller, call, verdict == Verdict.EXISTS, Long.MAX_VALUE);
      }
      if (open.isEmpty() || (verdict != Verdict.DONE && !isDropped)) {
        replies.find(caller, call, call.id());
      } else if (!isDropped) {
        answers.send(caller, taken(call, spec));
      }
    }
  }

  private Answer conflict(Call.Submit call) {
    return asStartAgain(call)
        .map(it ->
            isRepeated(it)
                ? "the request '%s' has asked for another task '%s' before; choose another request id"
                    .formatted(it.requestId(), it.id())
                : "another task with the id '%s' is open; wait for its end, or cancel it"
                    .formatted(it.id()))
        .<Answer>map(it -> new Answer.Refused(call.number(), Reason.CONFLICT, it))
        .orElseGet(call::conflict);
  }

  /** The answer to a debounced task is that task, because it names the one that it has replaced. */
  private Answer taken(Call.Submit call, TaskSpec spec) {
    return spec.serial().filter(it -> it.mode() == Serial.Mode.DEBOUNCE).isPresent()
        ? new Answer.Found(
            call.number(),
            replies.view(state.find(call.id()).orElseThrow()).withoutPayload(),
            false)
        : new Answer.Taken(call.number());
  }

  private String noPredecessor(String id, Predecessors after) {
    // Name an unknown predecessor. If all are known by now, name the newest predecessor:
    // it was submitted after this task, in the same log entry.
    String missing =
        after.tasks().stream()
            .filter(ledger::keeps)
            .max(Comparator.comparingLong(this::order))
            .orElseThrow();
    return "task '%s' cannot wait for task '%s', which was not submitted before it; submit '%s' first"
        .formatted(id, missing, missing);
  }

  private long order(String id) {
    return state.isKnown(id)
        ? state.findBrief(id).map(it -> it.record().order()).orElse(-1L)
        : Long.MAX_VALUE;
  }
}
