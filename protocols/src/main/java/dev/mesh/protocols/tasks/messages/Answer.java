package dev.mesh.protocols.tasks.messages;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.placement.WaitCode;
import dev.mesh.protocols.tasks.activity.BidView;
import dev.mesh.protocols.tasks.activity.Demand;
import dev.mesh.protocols.tasks.activity.KindActivity;
import dev.mesh.protocols.tasks.activity.WorkerName;
import dev.mesh.protocols.tasks.activity.WorkerView;
import dev.mesh.protocols.tasks.data.KindRetention;
import dev.mesh.protocols.tasks.data.RepairPlan;
import dev.mesh.protocols.tasks.data.StreamEvent;
import dev.mesh.protocols.tasks.data.TeamUse;
import dev.mesh.protocols.tasks.forms.Code;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.ledger.Counts;
import dev.mesh.protocols.tasks.ledger.Defect;
import dev.mesh.protocols.tasks.ledger.KeyPlace;
import dev.mesh.protocols.tasks.ledger.KeySummary;
import dev.mesh.protocols.tasks.ledger.KeyView;
import dev.mesh.protocols.tasks.ledger.LimitUse;
import dev.mesh.protocols.tasks.ledger.RetentionRisk;
import dev.mesh.protocols.tasks.ledger.Risk;
import dev.mesh.protocols.tasks.ledger.TaskGroup;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TenantUse;
import dev.mesh.protocols.tasks.messages.Call.Phase;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/** The answer of the ledger to a {@link Call}. */
public sealed interface Answer {
  /** Returns the number of the call. */
  long call();

  /** The ledger has accepted the task or the steps: they are on disk at a majority. */
  @Code(1)
  record Taken(long call) implements Answer {}

  /** Works like {@link Taken} for the steps of an exact task whose history has a cancel. */
  @Code(56)
  record Stopping(long call) implements Answer {}

  /** The {@link Call.Seal} is committed, so no copy of the call takes effect from now on. */
  @Code(12)
  record Sealed(long call) implements Answer {}

  /**
   * A page of a task's history.
   *
   * @param isCut whether more entries follow
   */
  @Code(11)
  record History(long call, List<HistoryEntry> entries, boolean isCut) implements Answer {}

  /**
   * The current state of a task.
   *
   * @param existing whether the ledger had the task before this call
   * @param awaitedBy the first tasks that still wait for this one; only if the call asks for the
   *     payload
   */
  @Code(2)
  record Found(long call, TaskView task, boolean existing, List<String> awaitedBy)
      implements Answer {
    public Found(long call, TaskView task, boolean existing) {
      this(call, task, existing, List.of());
    }
  }

  /**
   * The tasks that match a {@link ListCall.ListTasks}, in the order of its filter.
   *
   * @param cutAfter the place at which the list was cut, to fit into a message or to bound the work
   *     for it. To get the rest, ask for the tasks that follow this place
   */
  @Code(3)
  record Listed(long call, List<TaskView> tasks, Optional<ListKey> cutAfter) implements Answer {
    /** The size after which a list is cut, so that it fits into a message. */
    private static final int MAX_BYTES = 256 * 1024;

    /** Returns as many of the tasks as fit into one message. */
    public static Listed of(long call, List<TaskView> tasks) {
      int bytes = 0;
      int count = 0;
      while (count < tasks.size() && bytes < MAX_BYTES) {
        bytes += tasks.get(count++).bytes();
      }
      return count == tasks.size()
          ? new Listed(call, tasks, Optional.empty())
          : new Listed(call, tasks.subList(0, count), Optional.of(keyOf(tasks.get(count - 1))));
    }

    public boolean isCut() {
      return cutAfter.isPresent();
    }

    /** Returns the list of a search that has not looked beyond {@code end}. */
    public Listed endingAt(ListKey end, ListCall.Filter filter) {
      Listed cut = merge(List.of(this, new Listed(call, List.of(), Optional.of(end))), filter);
      return new Listed(call, cut.tasks, cut.cutAfter);
    }

    /** Merges the answers of several ledgers. The list ends where the first cut answer ends. */
    public static Listed merge(List<Listed> parts, ListCall.Filter filter) {
      Comparator<ListKey> order = filter.order();
      Optional<ListKey> cut = parts.stream().flatMap(it -> it.cutAfter.stream()).min(order);
      List<TaskView> first =
          parts.stream()
              .flatMap(part -> part.tasks.stream())
              .filter(task -> cut.isEmpty() || order.compare(keyOf(task), cut.get()) <= 0)
              .sorted(Comparator.comparing(Listed::keyOf, order))
              .limit(filter.limit())
              .toList();
      return new Listed(0, first, cut.filter(any -> first.size() < filter.limit()));
    }

    private static ListKey keyOf(TaskView task) {
      return ListKey.of(task.record());
    }
  }

  /**
   * The counts of the kinds, in alphabetical order.
   *
   * @param isCut whether there are kinds after the last one
   */
  @Code(9)
  record Counted(long call, List<KindCounts> kinds, boolean isCut, Retention retention)
      implements Answer {
    /** Merges the answers of several ledgers. The list ends where the first cut answer ends. */
    public static Counted merge(List<Counted> parts) {
      SortedMap<String, KindCounts> all = new TreeMap<>();
      parts.forEach(part -> part.kinds.forEach(it -> all.merge(it.kind(), it, KindCounts::plus)));
      for (Counted part : parts) {
        if (part.isCut) {
          all.tailMap(part.kinds.get(part.kinds.size() - 1).kind() + '\0').clear();
        }
      }
      return new Counted(
          0,
          List.copyOf(all.values()),
          parts.stream().anyMatch(Counted::isCut),
          parts.stream().map(Counted::retention).reduce(Retention::shorter).orElseThrow());
    }
  }

  /**
   * The state of one kind of task.
   *
   * @param oldestWaitMillis for how long the longest-waiting task has lacked only a worker or a
   *     permit; 0 if there is no such task
   * @param usedShare how much of the kind's share of the disk its open tasks take, from 0 to 1
   * @param awarded the held tasks whose handlers have not started
   */
  record KindCounts(
      String kind, Counts counts, long oldestWaitMillis, double usedShare, long awarded) {
    KindCounts plus(KindCounts other) {
      return new KindCounts(
          kind,
          counts.plus(other.counts),
          Math.max(oldestWaitMillis, other.oldestWaitMillis),
          Math.max(usedShare, other.usedShare),
          awarded + other.awarded);
    }
  }

  /**
   * How long a ledger really keeps things now. That is shorter than its settings say when space
   * runs out.
   *
   * @param endedMillis for tasks that have ended without failing
   * @param idMillis for their ids, which keep the tasks from running a second time
   */
  record Retention(long endedMillis, long failedMillis, long idMillis) {
    Retention shorter(Retention other) {
      return new Retention(
          Math.min(endedMillis, other.endedMillis),
          Math.min(failedMillis, other.failedMillis),
          Math.min(idMillis, other.idMillis));
    }
  }

  /** The activity of the kinds of a {@link ListCall.GetActivity}, in the order of the call. */
  @Code(31)
  record Activity(long call, List<KindActivity> kinds) implements Answer {}

  /** The ledger has applied all letters of the calling ledger up to this number. */
  @Code(10)
  record Delivered(long call, long lastLetter) implements Answer {}

  /** The kinds of tasks that are paused now. */
  @Code(5)
  record Paused(long call, List<String> kinds) implements Answer {}

  /**
   * The tasks that a program outside the mesh receives for its {@link WorkerCall.Claim}; empty if
   * none came in time.
   */
  @Code(7)
  record Claimed(long call, List<AwardedTask> tasks) implements Answer {}

  /**
   * The tasks that can be claimed now, highest priority first, and the tasks that the caller's
   * session holds.
   */
  @Code(8)
  record Ready(long call, List<Preview> ready, List<Preview> held) implements Answer {}

  /** A task with the beginning of its payload. */
  record Preview(String id, String kind, int priority, Bytes payload) {}

  @Code(32)
  record FoundKey(long call, KeyView key) implements Answer {}

  /**
   * The space of a ledger's keys.
   *
   * @param spaceBytes the space with which the two sizes are compared; they may exceed it
   * @param isCounting whether states or heads from before level 3 may still be missing
   */
  @Code(50)
  record KeySpace(
      long call,
      long states,
      long stateBytes,
      long blocked,
      long blockedBytes,
      long spaceBytes,
      boolean isCounting)
      implements Answer {}

  /**
   * The keys that match a {@link KeyCall.ListKeys}.
   *
   * @param cutAfter the place after which more keys may follow
   * @param isCounting see {@link KeySpace}
   */
  @Code(51)
  record Keys(long call, List<KeySummary> keys, Optional<KeyPlace> cutAfter, boolean isCounting)
      implements Answer {

    /** Merges the answers of several ledgers. The list ends where the first cut answer ends. */
    public static Keys merge(List<Keys> parts, boolean isBySize, int limit) {
      Optional<KeyPlace> cut =
          parts.stream().flatMap(it -> it.cutAfter.stream()).min(KeyPlace.ORDER);
      List<KeySummary> all =
          parts.stream()
              .flatMap(it -> it.keys.stream())
              .filter(
                  it -> cut.isEmpty() || KeyPlace.ORDER.compare(it.place(isBySize), cut.get()) <= 0)
              .sorted(Comparator.comparing(it -> it.place(isBySize), KeyPlace.ORDER))
              .toList();
      return new Keys(
          0,
          all.stream().limit(limit).toList(),
          all.size() > limit ? Optional.of(all.get(limit - 1).place(isBySize)) : cut,
          parts.stream().anyMatch(Keys::isCounting));
    }
  }

  /**
   * The ids of some tasks of a key, in their order.
   *
   * @param next where the next page begins; 0 on the last page
   */
  @Code(52)
  record Queue(long call, List<String> tasks, long next) implements Answer {}

  /** A reply, or a piece of a large value. */
  @Code(34)
  record Value(long call, Bytes bytes) implements Answer {}

  /** The handler has rejected a request, or has set its signal aside. */
  @Code(60)
  record Rejected(long call, String reason, boolean isSetAside) implements Answer {}

  /** The answer to a {@link ContentCall.Post}. */
  @Code(61)
  record Posted(Found found, Fate fate) implements Answer {
    /** The order is part of the binary form. */
    public enum Fate {
      STORED,
      /** The task had this signal already. */
      REPEAT,
      /** The task has ended without this signal. */
      TOO_LATE
    }

    @Override
    public long call() {
      return found.call();
    }
  }

  /**
   * Events of a task's stream. Most chunks that a reset has withdrawn are left out.
   *
   * @param last the number after which to read on
   * @param hasGap whether events in front of these are no longer kept
   * @param end how the task has ended, if no further event follows
   */
  @Code(35)
  record Streamed(
      long call, List<StreamEvent> events, long last, boolean hasGap, Optional<Phase> end)
      implements Answer {}

  /** The retention that counts for each kind with one of its own, in alphabetical order. */
  @Code(36)
  record Retentions(long call, List<KindRetention> kinds) implements Answer {}

  /** The teams, in alphabetical order. */
  @Code(66)
  record Teams(long call, List<TeamUse> teams) implements Answer {}

  /** Limits in the order of their keys. */
  @Code(62)
  record Limits(long call, List<LimitUse> limits) implements Answer {}

  /** The kinds that keep the rules of release 0.4, in alphabetical order. */
  @Code(53)
  record CompatKinds(long call, List<String> kinds) implements Answer {}

  /**
   * The first tasks whose histories are at least half full, the oldest stopping ones, and the first
   * kinds that wait for a fix or lose tasks early.
   */
  @Code(100)
  record AtRisk(
      long call,
      List<Risk> longHistories,
      List<Risk> stopping,
      List<Defect> defects,
      List<RetentionRisk> retentions)
      implements Answer {}

  /** The time of a {@link ListCall.MarkEnds}, by both clocks of the ledger. */
  @Code(101)
  record EndMark(long call, long steady, long wall) implements Answer {}

  /**
   * Some tasks of a {@link ListCall.ListEnds}. There may be none, although more follow.
   *
   * @param next where the list goes on; empty in its last answer
   * @param deleted only in the last answer: the kinds that may have lost tasks of this list
   */
  @Code(102)
  record Ends(long call, List<EndedTask> tasks, Optional<EndPlace> next, List<Deletion> deleted)
      implements Answer {}

  /**
   * One end of a task.
   *
   * @param order see {@link TaskRecord#order}
   * @param endedAt see {@link TaskRecord.End#at}
   */
  record EndedTask(String id, String kind, long order, long endedAt, boolean hasFailed) {}

  /**
   * The latest end among the deleted tasks of a kind, in wall clock milliseconds.
   *
   * @param kind empty text for any kind
   */
  record Deletion(String kind, long upTo) {}

  /**
   * The workers and the demand for them.
   *
   * @param drains the names that are drained, also those of programs that have gone
   * @param isCut whether some workers or demands did not fit; those in trouble are left out last
   */
  @Code(54)
  record Workers(
      long call, List<WorkerView> workers, List<Demand> demands, List<String> drains, boolean isCut)
      implements Answer {
    /** Merges the answers of all ledgers, and sorts the lists by name. */
    public static Workers merge(List<Workers> parts) {
      SortedMap<WorkerName, WorkerView> workers = new TreeMap<>();
      SortedMap<String, Demand> demands = new TreeMap<>();
      for (Workers part : parts) {
        part.workers.forEach(it -> workers.merge(it.id(), it, WorkerView::plus));
        part.demands.forEach(it -> demands.merge(it.key(), it, Demand::plus));
      }
      return new Workers(
          0,
          List.copyOf(workers.values()),
          List.copyOf(demands.values()),
          parts.stream().flatMap(it -> it.drains.stream()).distinct().sorted().toList(),
          parts.stream().anyMatch(Workers::isCut));
    }
  }

  /**
   * The best bids for a task: the present ones if it waits, and otherwise those of its latest
   * award. There are none if the leader does not remember that award, or if it had no auction.
   *
   * @param bidders the number of all bids
   */
  @Code(55)
  record Bids(long call, List<BidView> bids, int bidders) implements Answer {}

  @Code(37)
  record Planned(long call, RepairPlan plan) implements Answer {}

  /**
   * The blocked keys and the largest tenants of a ledger.
   *
   * @param blockers the ids of the failed heads of the first blocked keys
   */
  @Code(33)
  record Backlogs(long call, long blockedKeys, List<String> blockers, List<TenantUse> tenants)
      implements Answer {
    /** The most entries in each list. */
    public static final int MAX = 100;
  }

  @Code(6)
  record FoundGroup(long call, TaskGroup group) implements Answer {}

  /**
   * Task groups by name. A group without tasks is forgotten, and only holds a place in the page.
   */
  @Code(30)
  record Groups(long call, Map<String, TaskGroup> groups) implements Answer {}

  /** The ledger has refused the call, and nothing has changed. */
  @Code(4)
  record Refused(long call, Reason reason, String message) implements Answer {}

  /** The reasons for refusing a call. The order is part of the binary form. */
  enum Reason {
    INVALID,
    /** The ledger does not know a task with this id. */
    NOT_FOUND,
    /** Another task has this id. */
    CONFLICT,
    /** The task has ended and is no longer kept. */
    GONE,
    /** The ledger has too many open tasks, and accepts more when some have ended. */
    FULL,
    /** The task names a predecessor that the ledger does not know. */
    NO_PREDECESSOR,
    /** The ledger does not have the previous task of a {@link Call.SubmitAfter}. */
    OVERTAKEN,
    /** The task's key has no room for it. Unlike {@link #FULL}, this is final. */
    KEY_FULL,
    /** The kind's share of the disk has no room for a large value. This is final, too. */
    NO_ROOM,
    /** An ended task needs its id for a little longer. Only from level 5 on. */
    ENDING;

    /** Returns whether the calling peer sends the call again until its caller gives up. */
    public boolean isForNow() {
      return this == FULL || this == ENDING;
    }
  }

  /**
   * The state of a task, as the leader of the ledger knows it.
   *
   * @param startedAt the start time of the running handler; 0 if none runs
   * @param progress the latest progress note of that handler
   * @param why the reason why a waiting task waits
   */
  record TaskView(
      TaskRecord record,
      long startedAt,
      Optional<String> progress,
      Optional<String> why,
      WaitCode waitCode) {

    /** Returns a view of a record, without the fields that only the leader knows. */
    public static TaskView of(TaskRecord record) {
      return new TaskView(record, 0, Optional.empty(), Optional.empty(), WaitCode.OTHER);
    }

    /** Returns a short view for lists, see {@link TaskRecord#brief}. */
    public TaskView brief() {
      return with(record.brief());
    }

    public TaskView with(TaskRecord other) {
      return new TaskView(other, startedAt, progress, why, waitCode);
    }

    /** Returns the view without the payload, for a caller that has it or does not need it. */
    public TaskView withoutPayload() {
      return new TaskView(record.withoutPayload(), startedAt, progress, why, waitCode);
    }

    /** Returns the view with only the beginning of each step's result. */
    public TaskView withPreviews() {
      return new TaskView(record.withPreviews(), startedAt, progress, why, waitCode);
    }

    /** Returns the approximate size of the binary form. */
    public int bytes() {
      return record.bytes();
    }

    public Phase phase() {
      if (record.end().isPresent()) {
        return Phase.of(record.end().get().status());
      } else if (!record.isHeld()) {
        return Phase.QUEUED;
      }
      return startedAt == 0 ? Phase.AWARDED : Phase.RUNNING;
    }
  }
}
