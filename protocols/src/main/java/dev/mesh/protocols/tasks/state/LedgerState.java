package dev.mesh.protocols.tasks.state;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.ended.EndedTasks;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.LedgerEntry;
import dev.mesh.protocols.tasks.ledger.TaskGroup;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.queues.FirstLimits;
import dev.mesh.protocols.tasks.queues.KeyRows;
import dev.mesh.protocols.tasks.queues.KeyStates;
import dev.mesh.protocols.tasks.queues.Lanes;
import dev.mesh.protocols.tasks.queues.LimitKeys;
import dev.mesh.protocols.tasks.queues.LimitOrder;
import dev.mesh.protocols.tasks.queues.Limits;
import dev.mesh.protocols.tasks.queues.Mail;
import dev.mesh.protocols.tasks.queues.TenantTable;
import dev.mesh.protocols.tasks.rows.BufferedRows;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.Rows;
import dev.mesh.protocols.tasks.rows.Table;
import dev.mesh.protocols.tasks.spec.LedgerId;
import dev.mesh.protocols.tasks.spec.Limit;
import dev.mesh.protocols.tasks.spec.Place;
import dev.mesh.protocols.tasks.spec.Seed;
import dev.mesh.protocols.tasks.spec.Stamp;
import dev.mesh.protocols.tasks.table.CompatKinds;
import dev.mesh.protocols.tasks.table.CurrentEntry;
import dev.mesh.protocols.tasks.table.DefectIndex;
import dev.mesh.protocols.tasks.table.Drains;
import dev.mesh.protocols.tasks.table.ExactKinds;
import dev.mesh.protocols.tasks.table.Failures;
import dev.mesh.protocols.tasks.table.KindTable;
import dev.mesh.protocols.tasks.table.Lines;
import dev.mesh.protocols.tasks.table.Risks;
import dev.mesh.protocols.tasks.table.Rounds;
import dev.mesh.protocols.tasks.table.Seals;
import dev.mesh.protocols.tasks.table.TaskGroups;
import dev.mesh.protocols.tasks.table.TaskRow;
import dev.mesh.protocols.tasks.table.TaskTable;
import dev.mesh.protocols.tasks.values.Attachments;
import dev.mesh.protocols.tasks.values.BlockedHeads;
import dev.mesh.protocols.tasks.values.SharedResults;
import dev.mesh.protocols.tasks.values.Teams;
import dev.mesh.protocols.tasks.workflows.ChildOrders;
import dev.mesh.protocols.tasks.workflows.ChildProxies;
import dev.mesh.protocols.tasks.workflows.Children;
import dev.mesh.protocols.tasks.workflows.Cleanups;
import dev.mesh.protocols.tasks.workflows.Deadlocks;
import dev.mesh.protocols.tasks.workflows.Dependencies;
import dev.mesh.protocols.tasks.workflows.EarlyStops;
import dev.mesh.protocols.tasks.workflows.Followers;
import dev.mesh.protocols.tasks.workflows.Holds;
import dev.mesh.protocols.tasks.workflows.KeptTasks;
import dev.mesh.protocols.tasks.workflows.Keys;
import dev.mesh.protocols.tasks.workflows.LateChildren;
import dev.mesh.protocols.tasks.workflows.NextStates;
import dev.mesh.protocols.tasks.workflows.NextTasks;
import dev.mesh.protocols.tasks.workflows.OwedEnds;
import dev.mesh.protocols.tasks.workflows.OwnIds;
import dev.mesh.protocols.tasks.workflows.ProxiedChildren;
import dev.mesh.protocols.tasks.workflows.Release02;
import dev.mesh.protocols.tasks.workflows.Release03;
import dev.mesh.protocols.tasks.workflows.ReusedIds;
import dev.mesh.protocols.tasks.workflows.SignalWindows;
import dev.mesh.protocols.tasks.workflows.Signals;
import dev.mesh.protocols.tasks.workflows.Stops;
import dev.mesh.protocols.tasks.workflows.Watchers;
import dev.mesh.protocols.tasks.workflows.WorkflowRules;
import dev.mesh.protocols.tasks.workflows.Workflows;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * The replicated state of a ledger. Nearly all of it is in {@link BufferedRows}; no answer and no
 * verdict depends on what a replica happens to have in its heap. Not thread-safe.
 *
 * <p>Where to find each rule:
 *
 * <ul>
 *   <li>the states of a task, and what each change does: {@link LedgerRules};
 *   <li>the work of one entry, and rules that throw: {@link EntryFrame};
 *   <li>what follows from any change of a task: {@link StoredTasks};
 *   <li>when a waiting task is due: {@link TaskRow#turn};
 *   <li>waiting for other tasks: {@link Dependencies}, {@link Watchers}; for permits: {@link
 *       Limits};
 *   <li>children and continuing as new: {@link Workflows}, {@link Children}; signals: {@link
 *       Signals}, {@link SignalWindows};
 *   <li>keys: {@link Keys}, {@link ChildProxies}; tenants: {@link Lanes}, {@link Rounds}; several
 *       limits: {@link FirstLimits};
 *   <li>the space of keys: {@link KeyStates}, {@link BlockedHeads}; lists of keys: {@link
 *       KeyLists};
 *   <li>cancels: {@link Cleanups}, {@link Holds}; of exact tasks: {@link Stops}, {@link
 *       ChildOrders}, {@link OwedEnds};
 *   <li>large values, streams and tags: {@link Attachments}; ended tasks: {@link KeptTasks}, {@link
 *       RetentionRules};
 *   <li>repairs: {@link RepairPlanner}, {@link Repairs}; what they and retries leave wrong: {@link
 *       Hazards}, {@link Audience};
 *   <li>what is in the heap: {@link TaskTable};
 *   <li>lists: {@link TaskLists};
 *   <li>what always holds: {@link Invariants}.
 * </ul>
 */
public final class LedgerState {
  private static final Key COUNTERS = Table.COUNTERS.key();
  private static final Key LEVEL = COUNTERS.plus("level");

  // A checkpoint is due at any of these sizes. They bound the heap, and the time that it takes.
  private static final int MAX_UNSTORED_TASKS = 4_000;
  private static final int MAX_UNSTORED_ROWS = 10_000;
  private static final long MAX_UNSTORED_BYTES = 16 << 20;

  private static final long DEFAULT_CACHE_BYTES = 16 << 20;

  final CurrentEntry entry = new CurrentEntry();
  final SortedSet<String> paused = new TreeSet<>();
  final KindTable kinds = new KindTable();
  final LedgerBounds bounds;
  final BufferedRows rows;
  final CompatKinds compat;
  final Drains drains;
  final Teams teams;
  final Lines lines;
  final TaskTable table;
  final StoredTasks tasks;
  final EndedTasks ended;
  final TaskGroups groups;
  final Failures failures;
  final Mail mail;
  final Seals seals;
  final Limits limits;
  final Dependencies dependencies;
  final Watchers watchers;
  final Followers followers;
  final SharedResults shared;
  final Children children;
  final NextTasks nextTasks;
  private final ReusedIds reusedIds;
  final Workflows workflows;
  final Cleanups cleanups;
  final Stops stops;
  final EarlyStops earlyStops;
  final ChildOrders childOrders;
  final OwedEnds owedEnds;
  final Holds holds;
  final KeyRows keyRows;
  final Keys keys;
  final LateChildren lateChildren;
  final NextStates nextStates;
  final Deadlocks deadlocks;
  final ChildProxies proxies;
  final ProxiedChildren proxied;
  final OwnIds ownIds;
  final Rounds rounds;
  final TenantTable tenants;
  final FirstLimits firstLimits;
  final Lanes lanes;
  final LimitOrder limitOrder;
  final Attachments attachments;
  final BlockedHeads blockedHeads;
  final Risks risks;
  final DefectIndex defects;
  final KeptTasks kept;
  final Signals signals;
  final SignalWindows windows;
  final ExactKinds exactKinds;
  final Release02 release02;
  final Release03 release03;
  private final EntryFrame frame;

  /** The number of tasks that the ledger has accepted. */
  long order;

  /** The latest fencing token. */
  long token;

  /** Opens the state of a checkpoint. Reads the held tasks, the counts and the ids on the pages. */
  public LedgerState(Rows stored) {
    this(stored, LedgerBounds.DEFAULT);
  }

  public LedgerState(Rows stored, LedgerBounds bounds) {
    this(stored, bounds, DEFAULT_CACHE_BYTES);
  }

  /**
   * @param cacheBytes the heap for the long histories of waiting tasks, in all ledgers together
   */
  public LedgerState(Rows stored, LedgerBounds bounds, long cacheBytes) {
    this.bounds = bounds;
    rows = new BufferedRows(stored);
    ended =
        new EndedTasks(
            rows,
            rows.get(COUNTERS).map(this::read).orElse(EndedTasks.Bounds.EMPTY),
            bounds.pageWeight());
    rows.get(LEVEL).ifPresent(it -> entry.raiseLevel(new BinaryReader(it).i32()));
    compat = new CompatKinds(rows, entry);
    drains = new Drains(rows);
    teams = new Teams(rows);
    lines = new Lines(rows);
    table = new TaskTable(rows, lines, entry, cacheBytes);
    kinds.load(rows);
    groups = new TaskGroups(rows, ended);
    failures = new Failures(rows);
    seals = new Seals(rows);
    rounds = new Rounds(rows, entry);
    tasks = new StoredTasks(this);

    attachments = new Attachments(entry, bounds, rows, kinds, compat);
    shared = new SharedResults(entry, rows, kinds);

    mail = new Mail(rows, entry, attachments.values());
    limits = new Limits(rows, entry, lines, tasks, mail, bounds.shown());
    firstLimits = new FirstLimits(limits, entry);
    lanes = new Lanes(rows, entry, bounds, tasks, rounds, limits);
    limitOrder = new LimitOrder(entry, tasks, lanes, limits);
    keyRows = new KeyRows(rows, entry);
    blockedHeads = new BlockedHeads(rows, entry, attachments.streams());
    risks = new Risks(rows, entry, bounds);
    defects = new DefectIndex(rows);
    tenants = new TenantTable(rows);

    WorkflowRules rules =
        new WorkflowRules(
            entry,
            bounds,
            rows,
            tasks,
            ended,
            kinds,
            attachments,
            shared,
            keyRows,
            groups,
            mail,
            compat);
    workflows = rules.workflows;
    children = rules.children;
    proxies = rules.proxies;
    proxied = rules.proxied;
    ownIds = rules.ownIds;
    signals = rules.signals;
    windows = rules.windows;
    exactKinds = rules.exactKinds;
    nextTasks = rules.nextTasks;
    reusedIds = rules.reusedIds;
    cleanups = rules.cleanups;
    stops = rules.stops;
    earlyStops = rules.earlyStops;
    childOrders = rules.childOrders;
    owedEnds = rules.owedEnds;
    holds = rules.holds;
    dependencies = rules.dependencies;
    watchers = rules.watchers;
    followers = rules.followers;
    keys = rules.keys;
    lateChildren = rules.lateChildren;
    nextStates = rules.nextStates;
    deadlocks = rules.deadlocks;
    kept = rules.kept;
    release02 = rules.release02;
    release03 = rules.release03;

    frame = new EntryFrame(this);
  }

  /** Applies an entry at the highest level so far. */
  public Bytes apply(Bytes logEntry) {
    return apply(logEntry, entry.level(), List.of());
  }

  /**
   * Applies an entry of the log. Read the returned verdicts with {@link LedgerEntry#verdict}.
   *
   * @param level the feature level of the entry; the rules never go back to a lower one
   * @param discarded tasks that fail first, without their payloads and steps. The entry's changes
   *     to these tasks are skipped
   * @throws TaskFaultException if a rule throws
   */
  public Bytes apply(Bytes logEntry, int level, List<String> discarded) {
    raiseLevel(level);
    return frame.apply(logEntry, discarded);
  }

  void raiseLevel(int level) {
    boolean countedKeys = has(Behaviour.KEY_SPACE);
    if (entry.raiseLevel(level)) {
      rows.put(LEVEL, new BinaryWriter(Integer.BYTES).i32(level).done());
    }
    if (!countedKeys && has(Behaviour.KEY_SPACE)) {
      keyRows.states().backfill().begin();
      blockedHeads.backfill().begin();
    }
  }

  /** Returns a task with the mark that its row has got, if the entry is of release 0.2. */
  TaskRow markedIfOld(TaskRow task) {
    return entry.isStamped() ? task : Release02.marked(task);
  }

  // ---- reading

  /** Returns whether a task with this id is open, is not forgotten, or has left work behind. */
  public boolean isKnown(String id) {
    return tasks.isKnown(id);
  }

  /** Returns the highest feature level of any entry so far. */
  public int level() {
    return entry.level();
  }

  /** Returns whether the ledger has reached a behaviour, so that its leader may use it. */
  public boolean has(Behaviour behaviour) {
    return entry.ledgerHas(behaviour);
  }

  public LedgerBounds bounds() {
    return bounds;
  }

  /** Returns the latest award of a task, with the first page of its history. */
  public AwardedTask awardOf(TaskRecord task) {
    return AwardedTask.of(
        task, shared.forHandler(task, task.history().page(0, bounds.pageBytes())), seedOf(task));
  }

  /** Returns the seed that a task's workers get; empty until the ledger keeps seeds stable. */
  public Optional<Seed> seedOf(TaskRecord task) {
    return has(Behaviour.SEEDS) ? Optional.of(task.seed()) : Optional.empty();
  }

  /** Returns an open or a failed task. */
  public Optional<TaskRow> find(String id) {
    return table.find(id);
  }

  /** Returns an open or a failed task, perhaps without its payload and its steps. */
  public Optional<TaskRow> findBrief(String id) {
    return table.findBrief(id);
  }

  public Optional<TaskRecord> openTask(String id) {
    return table.find(id).map(TaskRow::record).filter(TaskRecord::isOpen);
  }

  /** Returns a task if a worker holds it. Reads no row. */
  public Optional<TaskRow> heldTask(String id) {
    return table.findInHeap(id).filter(it -> it.record().isHeld());
  }

  /** Returns the tasks that workers hold, in no particular order. */
  public List<TaskRecord> heldTasks() {
    return table.inHeap().map(TaskRow::record).filter(TaskRecord::isHeld).toList();
  }

  /** See {@link TaskTable#hasSegmentsInHeap}. */
  public boolean hasSegmentsInHeap(String id) {
    return table.hasSegmentsInHeap(id);
  }

  /** Returns the approximate heap size of the tasks that workers hold. */
  public long heldBytes() {
    return table.heldBytes();
  }

  /** Visits all open and failed table. This reads the whole ledger: no peer does it at work. */
  public void forEachTask(Consumer<TaskRow> visitor) {
    table.forEach(id -> true, visitor);
  }

  /** Returns whether no limit keeps a waiting task from starting at this steady time. */
  public boolean hasPermitFor(TaskRow task, long now) {
    return fullLimitOf(task, now).isEmpty();
  }

  /** Returns a limit that keeps a waiting task from starting at this steady time. */
  public Optional<Limit> fullLimitOf(TaskRow task, long now) {
    return limits.obstacleFor(task, now);
  }

  public LimitKeys limitKeys() {
    return limits.keys();
  }

  /** Returns whether a task needs the permit of another ledger. */
  public boolean needsOtherLedger(TaskRow task) {
    return limits.needsOtherLedger(task);
  }

  /** Returns the places of this ledger's tasks that wait for the same permits as a ticket. */
  public List<Place> rivalsOf(String ticket) {
    return limits.rivalsOf(ticket);
  }

  /** Returns whether the task of a ticket needs further permits after that one. */
  public boolean needsMorePermits(String ticket) {
    return limits.needsMore(ticket);
  }

  /** Returns the task group of this name; empty if the ledger keeps none of the group's table. */
  public Optional<TaskGroup> group(String name) {
    return groups.get(name);
  }

  /** Returns the first task groups after a name. A forgotten group may be there, without table. */
  public Map<String, TaskGroup> groups(String prefix, String after, int limit) {
    return groups.page(prefix, after, limit);
  }

  /** Returns the paused kinds, in alphabetical order. */
  public List<String> paused() {
    return List.copyOf(paused);
  }

  public boolean isPaused(String kind) {
    return paused.contains(kind);
  }

  /** Returns whether a {@link Change.Seal} has recently recorded this call. */
  public boolean isSealed(String call) {
    return seals.contains(call);
  }

  public EndedTasks ended() {
    return ended;
  }

  public Attachments attachments() {
    return attachments;
  }

  public CompatKinds compat() {
    return compat;
  }

  public Teams teams() {
    return teams;
  }

  public Drains drains() {
    return drains;
  }

  public Lanes lanes() {
    return lanes;
  }

  public ReusedIds reusedIds() {
    return reusedIds;
  }

  public KeptTasks kept() {
    return kept;
  }

  public KindTable kinds() {
    return kinds;
  }

  public Failures failures() {
    return failures;
  }

  public NextTasks nextTasks() {
    return nextTasks;
  }

  public Children children() {
    return children;
  }

  public KeyRows keys() {
    return keyRows;
  }

  public BlockedHeads blockedHeads() {
    return blockedHeads;
  }

  public boolean isExactKind(String kind) {
    return exactKinds.covers(kind, History.NONE);
  }

  public Risks risks() {
    return risks;
  }

  public DefectIndex defects() {
    return defects;
  }

  /** Returns whether the counts may lack states or blocked heads from before feature level 3. */
  public boolean hasUncountedKeys() {
    return keyRows.states().backfill().isPending() || blockedHeads.backfill().isPending();
  }

  public TenantTable tenants() {
    return tenants;
  }

  public Cleanups cleanups() {
    return cleanups;
  }

  public Stops stops() {
    return stops;
  }

  public Holds holds() {
    return holds;
  }

  public SharedResults shared() {
    return shared;
  }

  public TaskGroups taskGroups() {
    return groups;
  }

  public Mail mail() {
    return mail;
  }

  public Lines lines() {
    return lines;
  }

  /** Returns the time of the latest entry. */
  public Stamp stamp() {
    return entry.stamp();
  }

  public long latestToken() {
    return token;
  }

  /** Skips the numbers that lost writes may have used, up to a time in microseconds. */
  void raiseNumbers(long floor) {
    token = Math.max(token, floor);
    if (has(Behaviour.RAISED_POSITIONS)) {
      keyRows.states().raiseVersions(floor);
      attachments.streams().raiseFloor(floor);
    }
  }

  /** Returns whether the state has work for further entries, even for empty ones. */
  public boolean hasWorkLeft() {
    return dependencies.hasWorkLeft()
        || watchers.hasWorkLeft()
        || children.hasWorkLeft()
        || nextTasks.hasWorkLeft()
        || lanes.hasWorkLeft()
        || mail.hasWorkLeft();
  }

  /** Returns whether further work waits for another ledger, so that entries may be rare. */
  public boolean isStalled() {
    return watchers.isStalled();
  }

  /** Returns whether a {@link Change.Sweep} would delete or count something at this steady time. */
  public boolean needsSweep(long now) {
    return !groups.over(1).isEmpty()
        || !limits.over(now, 1).isEmpty()
        || !holds.over(now, 1).isEmpty()
        || !keyRows.over(now, 1).isEmpty()
        || keyRows.states().backfill().isUnderWay()
        || blockedHeads.backfill().isUnderWay();
  }

  /** Sets the listener to the lines, and tells it the places of the tasks in the heap. */
  public void listen(Lines.Listener listener) {
    lines.setListener(Optional.of(listener));
    table.inHeap().forEach(task -> task.places().forEach(listener::added));
  }

  /** Sets the listener for each task that is replaced, or is no longer open or failed. */
  public void listenToTasks(BiConsumer<TaskRow, Optional<TaskRow>> listener) {
    table.setListener(listener);
  }

  public void stopListening() {
    lines.setListener(Optional.empty());
    table.setListener((before, after) -> {});
  }

  /** Reads the whole ledger, and throws {@link IllegalStateException} if its parts disagree. */
  public void checkInvariants() {
    new Invariants(this).check();
  }

  // ---- checkpoints

  /** Returns how full the heap is with changes; a checkpoint is due at 1. */
  public double checkpointUrgency() {
    double bytes = (double) (table.unstoredBytes() + rows.pendingBytes()) / MAX_UNSTORED_BYTES;
    double changedRows = (double) rows.pendingRows() / MAX_UNSTORED_ROWS;
    double tasks = (double) table.unstoredTasks() / MAX_UNSTORED_TASKS;
    return Math.max(Math.max(tasks, table.segmentLoad()), Math.max(bytes, changedRows));
  }

  /**
   * Hands over the changes that bring a replica's disk up to this state. They must be written
   * atomically; call {@link #checkpointWritten} when they can be read.
   *
   * @param changes receives each key with its value, or with no value if the row is to be deleted
   */
  public void checkpoint(BiConsumer<Key, Optional<Bytes>> changes) {
    table.store();
    kinds.store(rows);
    mail.store();
    seals.store();
    limits.store();
    lanes.store();
    watchers.store();
    children.store();
    nextTasks.store();
    BinaryWriter out = new BinaryWriter(128).i64(order).i64(token);
    out.i64(entry.wall())
        .i64(entry.steady())
        .u8(entry.ledger().number())
        .u8(entry.ledger().count());
    ended.store().writeTo(out.texts(paused));
    rows.put(COUNTERS, out.done());
    rows.checkpoint(changes);
    lines.announceStored();
  }

  private EndedTasks.Bounds read(Bytes counters) {
    BinaryReader in = new BinaryReader(counters);
    order = in.i64();
    token = in.i64();
    entry.restore(new Stamp(in.i64(), in.i64()), new LedgerId(in.u8(), in.u8()));
    paused.addAll(in.texts());
    return EndedTasks.Bounds.readFrom(in);
  }

  /** Frees the heap of all checkpoints so far, because the stored rows have their changes. */
  public void checkpointWritten() {
    rows.written();
  }
}
