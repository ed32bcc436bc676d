package dev.mesh.protocols.tasks.workflows;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.placement.Requirement;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.FailureNote;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.Notes;
import dev.mesh.protocols.tasks.history.Undos;
import dev.mesh.protocols.tasks.ledger.Letter;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.queues.Mail;
import dev.mesh.protocols.tasks.spec.IdHash;
import dev.mesh.protocols.tasks.spec.OwnId;
import dev.mesh.protocols.tasks.spec.Predecessors;
import dev.mesh.protocols.tasks.spec.Queueing;
import dev.mesh.protocols.tasks.spec.Seed;
import dev.mesh.protocols.tasks.spec.Serial;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.spec.TaskSpec;
import dev.mesh.protocols.tasks.table.CurrentEntry;
import dev.mesh.protocols.tasks.table.Seat;
import dev.mesh.protocols.tasks.table.TaskRow;
import dev.mesh.protocols.tasks.table.TaskStore;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Children with a key or an id of their own. Such a child may live in another ledger, so its parent
 * gets a proxy: an ordinary child that never runs, and that ends as the real one does. The rules
 * for histories, cancels and clean-ups thus need to know nothing of other ledgers. This class has
 * the rules of the parent's ledger, and {@link ProxiedChildren} those of the child's.
 *
 * <table>
 *   <caption>The stages of a proxy</caption>
 *   <tr><th>event</th><th>letter</th><th>stage</th></tr>
 *   <tr><td>it is accepted</td><td>{@link Letter.Start}</td><td>outside</td></tr>
 *   <tr><td>it is cancelled</td><td>{@link Letter.Stop}</td><td>stopping; it stays open, because the child may have completed</td></tr>
 *   <tr><td>the child has ended</td><td>{@link Letter.Returned}</td><td>returned; the leader ends it as a chore</td></tr>
 * </table>
 */
public final class ChildProxies {

  /** The kind of all proxies. */
  public static final String KIND = "keyed-child";

  private static final TaskSpec SPEC =
      new TaskSpec(
          new Requirement(KIND, Set.of(), Requirement.Way.AUCTION).toBytes(),
          0,
          0,
          0,
          Long.MAX_VALUE,
          Predecessors.NONE,
          Optional.empty(),
          Optional.empty());

  private final WorkflowRules rules;
  private final CurrentEntry entry;
  private final TaskStore tasks;
  private final Mail mail;

  ChildProxies(WorkflowRules rules, CurrentEntry entry, TaskStore tasks, Mail mail) {
    this.rules = rules;
    this.entry = entry;
    this.tasks = tasks;
    this.mail = mail;
  }

  /** Returns the id of the child whose proxy a task is. */
  public static Optional<String> childOf(TaskRecord proxy) {
    return proxy.history().find(EntryKind.PROXY_OF).map(it -> it.result().asUtf8());
  }

  /**
   * Returns whether an entry is the result of a keyed child. It has the kind in place of a peer.
   */
  static boolean isResult(HistoryEntry entry) {
    return entry.peer().equals(KIND);
  }

  /**
   * Returns the keys of a task, and of the ancestors that cannot end before it; from level 3 on,
   * only the nearest.
   */
  List<String> keysHeldFor(TaskRow task) {
    for (Optional<TaskRow> next = Optional.of(task);
        next.isPresent();
        next = attachedParent(next.get())) {
      Optional<Serial> serial = next.get().spec().serial();
      if (serial.isPresent()) {
        // A chain of children may have no end, and probes need no list of keys.
        List<String> above =
            entry.has(Behaviour.DEADLOCK_PROBES) ? List.of() : serial.get().heldKeys();
        return Stream.concat(above.stream(), Stream.of(serial.get().key())).toList();
      }
    }
    return List.of();
  }

  /** Only a descendant of a keyed task has a key in its id. */
  private Optional<TaskRow> attachedParent(TaskRow task) {
    return Serial.keyOf(task.id())
        .flatMap(any -> rules.children.attachedTo(task))
        .flatMap(any -> tasks.findBrief(task.ties().owner().orElseThrow().parent()))
        .filter(it -> it.record().isOpen());
  }

  /** Returns why a child could never get its key, or its predecessors. */
  Optional<String> refusal(TaskSpec child, List<String> heldKeys) {
    String key = child.serial().map(Serial::key).orElse("");
    if (heldKeys.contains(key) && !entry.has(Behaviour.DEADLOCK_PROBES)) {
      return Optional.of(
          "it needs the key '%s', which one of its ancestors holds; start it detached, or leave the key out"
              .formatted(key));
    }
    return child.after().isEmpty()
        ? Optional.empty()
        : Optional.of(
            "a child with %s cannot have predecessors; wait for them, and start it then"
                .formatted(key.isEmpty() ? "an id of its own" : "a key"));
  }

  /** Starts a child, and returns its proxy. The proxy keeps the seed for its child. */
  TaskRow start(String parent, TaskContent child, Serial.Caller caller, Optional<Seed> seed) {
    TaskSpec spec = child.readSpec();
    Queueing asked = spec.queueing();
    Queueing keyed = spec.serial().map(it -> asked.with(it.calledBy(caller))).orElse(asked);
    Optional<OwnId.Origin> origin =
        Optional.of(
            new OwnId.Origin(
                parent, caller.task(), entry.wall(), caller.isAttached(), caller.waitsForFix()));
    TaskSpec called =
        spec.with(asked.ownId().map(it -> keyed.with(new OwnId(it.id(), origin))).orElse(keyed));
    TaskContent proxy = child.with(SPEC.with(Queueing.ofProxyFor(called)));
    return withNewChild(tasks.newTask(caller.task(), proxy).withSeed(seed));
  }

  private static String keyedId(TaskRow proxy) {
    IdHash hash = IdHash.of(proxy.id() + "/" + proxy.record().order());
    return calledBy(proxy).serial().orElseThrow().key()
        + Serial.MARK
        + HexFormat.of().toHexDigits(hash.high())
        + HexFormat.of().toHexDigits(hash.low());
  }

  private static Optional<String> ownIdOf(TaskRow proxy) {
    return calledBy(proxy).queueing().ownId().map(OwnId::id);
  }

  private TaskRow withNewChild(TaskRow proxy) {
    String id = ownIdOf(proxy).orElseGet(() -> keyedId(proxy));
    return asked(
        proxy.with(
            History.of(
                List.of(new HistoryEntry(EntryKind.PROXY_OF, entry.wall(), Bytes.utf8(id))))));
  }

  private static TaskSpec calledBy(TaskRow proxy) {
    return proxy.spec().queueing().called().orElseThrow();
  }

  static boolean isAttached(TaskRow proxy) {
    return calledBy(proxy).serial().orElseThrow().isAttached();
  }

  /** Sends the letter to which an open proxy has no answer yet. It may be sent again. */
  public TaskRow asked(TaskRow proxy) {
    String id = childOf(proxy.record()).orElseThrow();
    if (proxy.seat().stage() == Seat.Stage.STOPPING) {
      mail.send(entry.ledger().homeOf(id), new Letter.Stop(id, proxy.id()));
    } else if (proxy.seat().stage() == Seat.Stage.OUTSIDE) {
      Optional<Seed> seed =
          proxy.record().storedSeed().filter(any -> entry.ledgerHas(Behaviour.DERIVED_SEEDS));
      mail.send(
          entry.ledger().homeOf(id),
          new Letter.Start(id, proxy.record().content().with(calledBy(proxy)), seed));
      passUndoOn(proxy);
    }
    return proxy;
  }

  void passUndoOn(TaskRow proxy) {
    if (proxy.ties().hasUndo()) {
      String id = childOf(proxy.record()).orElseThrow();
      boolean isJob = proxy.ties().undo() == TaskRow.Undo.OF_JOB;
      mail.send(entry.ledger().homeOf(id), new Letter.HasUndo(id, proxy.id(), isJob));
    }
  }

  /**
   * Returns a proxy that is open again. A child that has left its key is replaced: an attached one,
   * or one that has failed for good. A child with an id of its own is retried instead, and so is
   * the child of an undo that blocks its key.
   */
  public TaskRow retried(TaskRow proxy) {
    boolean followsChild = entry.has(Behaviour.RETRY_OF_PROXY);
    if (followsChild && hasCompletedChild(proxy.record())) {
      return proxy.at(Seat.Stage.RETURNED);
    }
    // A new child must not have the keys of the one before, whose steps may be undone.
    Optional<Seed> seed =
        Optional.of(proxy.record().seed().replaced())
            .filter(any -> entry.has(Behaviour.DERIVED_SEEDS));
    TaskRow open =
        proxy
            .withSeed(seed)
            .at(Seat.Stage.OUTSIDE)
            .with(
                proxy
                    .record()
                    .history()
                    .without(EntryKind.RETURNED)
                    .without(EntryKind.REPEATS)
                    .without(EntryKind.REFUSED));
    boolean hasPassed =
        followsChild && endOfChild(proxy.record()).filter(End::isPermanent).isPresent();
    Optional<String> own = ownIdOf(open);
    own.or(() -> blockingChildOf(proxy.record()).filter(any -> retriesChild(proxy)))
        .ifPresent(it -> mail.send(entry.ledger().homeOf(it), new Letter.Retry(it, open.id())));
    if (own.isPresent() || (!isAttached(open) && !hasPassed)) {
      return asked(open);
    }
    TaskRow fresh = withNewChild(open);
    Optional<String> repeated = repetitionBy(proxy.record());
    repeated.ifPresent(it -> warnParent(proxy, it));
    String warning = repeated.orElseGet(() -> warningOfOtherKinds(proxy));
    return followsChild
        ? fresh.with(Notes.withWarning(fresh.record().history(), warning, entry.wall()))
        : fresh;
  }

  private void warnParent(TaskRow proxy, String text) {
    rules
        .children
        .parentOf(proxy)
        .ifPresent(it -> mail.send(entry.ledger().homeOf(it), new Letter.Warn(it, text)));
  }

  private String warningOfOtherKinds(TaskRow proxy) {
    return "the retry has started a new child, which repeats all steps of task '%s', also those that start at most once%s"
        .formatted(
            childOf(proxy.record()).orElseThrow(),
            entry.has(Behaviour.WARNINGS_OF_ENDINGS)
                ? "; only an exact kind protects such steps"
                : "");
  }

  /** Returns whether the retry of a proxy reaches the child that blocks its key. */
  public boolean retriesChild(TaskRow proxy) {
    return entry.ledgerHas(Behaviour.TRUE_ADVICE)
        && proxy.ties().owner().filter(this::isUndoing).isPresent();
  }

  private boolean isUndoing(TaskRow.Owner owner) {
    return tasks
        .find(owner.parent())
        .map(it -> it.record().history())
        .filter(
            it -> it.positionOf(EntryKind.START.entry(owner.step())) >= Undos.startOfCurrent(it))
        .isPresent();
  }

  /** Returns the warning for a failed proxy whose retry replaces an exact child. */
  public static Optional<String> repetitionBy(TaskRecord proxy) {
    return proxy
        .history()
        .find(EntryKind.REPEATS)
        .filter(any ->
            ownIdOf(TaskRow.of(proxy, 0)).isEmpty()
                && blockingChildOf(proxy).isEmpty()
                && !hasCompletedChild(proxy))
        .map(it ->
            "a retry of '%s' starts a new child in place of task '%s', and repeats %s; take back by hand what must not count twice"
                .formatted(proxy.id(), childOf(proxy).orElseThrow(), it.result().asUtf8()));
  }

  /** Returns whether a task is a proxy whose child has completed, perhaps after a retry. */
  public static boolean hasCompletedChild(TaskRecord task) {
    return endOfChild(task).filter(ChildProxies::isCompleted).isPresent();
  }

  /** Returns whether a task is a proxy without a child, because another task has had its id. */
  public static boolean hasFoundIdTaken(TaskRecord task) {
    return childOf(task)
        .map(it -> Bytes.utf8(OwnIds.whyTaken(it)))
        .flatMap(why -> endOfChild(task).filter(it -> !isCompleted(it) && it.output().equals(why)))
        .isPresent();
  }

  /** Returns the detached child of a failed proxy, if that child may still block its key. */
  public static Optional<String> blockingChildOf(TaskRecord task) {
    return endOfChild(task)
        .filter(it -> it.status() == Status.FAILED && !it.isPermanent())
        .map(any -> TaskRow.of(task, 0))
        .filter(it -> ownIdOf(it).isEmpty() && !isAttached(it))
        .flatMap(any -> childOf(task));
  }

  private static Optional<End> endOfChild(TaskRecord proxy) {
    return proxy
        .history()
        .find(EntryKind.RETURNED)
        .map(it -> End.readFrom(new BinaryReader(it.result())));
  }

  private static boolean isCompleted(End end) {
    return end.status() == Status.COMPLETED;
  }

  /** Returns the end of a proxy's child. Without one, passes the cancel on to that child. */
  public Optional<End> stop(TaskRow proxy) {
    boolean isOutside = proxy.seat().stage() == Seat.Stage.OUTSIDE;
    boolean isByParent = isOutside && proxy.isAbandoned();
    boolean reachesJob = proxy.ties().undo() == TaskRow.Undo.OF_JOB && !isByParent;
    TaskRow next = reachesJob ? proxy.with(TaskRow.Undo.OF_CHILD) : proxy;
    if (reachesJob) {
      passUndoOn(next);
    }
    if (isOutside || reachesJob) {
      tasks.replace(proxy, isOutside ? asked(next.at(Seat.Stage.STOPPING)) : next);
    }
    return endOfChild(proxy.record())
        .map(it -> new End(it.status(), it.output(), 0, entry.wall(), it.isPermanent()));
  }

  public void receive(Letter.Returned letter) {
    entry.workOn(letter.caller());
    entry.charge(letter.bytes());
    TaskRow proxy =
        tasks
            .find(letter.caller())
            .filter(it -> childOf(it.record()).equals(Optional.of(letter.task())))
            .orElse(null);
    if (proxy == null) {
      return;
    } else if (proxy.record().isOpen() && proxy.seat().stage() != Seat.Stage.RETURNED) {
      tasks.replace(proxy, returned(proxy, letter));
    } else if (proxy.record().isFailedOrStuck()
        && isCompleted(letter.end())
        && entry.has(Behaviour.RETRY_OF_PROXY)) {
      // The child was retried. A retry of its proxy may come when the child's id is forgotten.
      TaskRow without = proxy.with(proxy.record().history().without(EntryKind.RETURNED));
      tasks.replaceKept(proxy, returned(without, letter));
    }
  }

  public void receive(Letter.Mark letter) {
    entry.workOn(letter.caller());
    HistoryEntry mark = new HistoryEntry(letter.entry(), entry.wall(), Bytes.utf8(letter.value()));
    tasks
        .find(letter.caller())
        .filter(
            it -> it.record().isOpen() && childOf(it.record()).equals(Optional.of(letter.task())))
        .ifPresent(it -> tasks.replace(it, it.with(it.record().stepped(mark))));
  }

  private TaskRow returned(TaskRow proxy, Letter.Returned letter) {
    entry.charge(proxy.weight());
    BinaryWriter end = new BinaryWriter(letter.bytes());
    letter.end().writeTo(end);
    History history =
        proxy
            .record()
            .history()
            .without(EntryKind.FAILURE)
            .plus(new HistoryEntry(EntryKind.RETURNED, entry.wall(), end.done()));
    if (letter.largeValue().isPresent()) { // an entry of its own keeps the value
      history =
          history.plus(
              new HistoryEntry(
                  EntryKind.RETURNED.entry("value"), entry.wall(), letter.end().output()));
    }
    // The note of a failure begins with a fencing token, and a proxy has none.
    Optional<HistoryEntry> cause =
        letter
            .cause()
            .map(it ->
                letter.end().status() == Status.CANCELLED
                    ? new HistoryEntry(EntryKind.SUPERSEDED, entry.wall(), it)
                    : new HistoryEntry(
                        EntryKind.FAILURE, entry.wall(), FailureNote.write(0, it.asUtf8())));
    return proxy.with(cause.map(history::plus).orElse(history)).at(Seat.Stage.RETURNED);
  }
}
