package dev.mesh.protocols.tasks.messages;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.spec.Seed;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.spec.WorkerId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A message from the ledger's leader to a worker.
 *
 * @param incarnation the incarnation of the worker that the orders are for. The streams between
 *     peers may deliver orders late, when the worker has already restarted
 * @param awardsSent the number of awards (task assignments) that this leader has sent to the
 *     worker, including those in this message. The number shows the worker which awards are late or
 *     duplicates. The worker repeats the number in its {@link WorkerReport}, so that the leader
 *     knows which awards the report covers
 * @param bid the number of the latest {@link WorkerReport.StandingBid} that the leader has
 *     received; 0 for none
 * @param awards tasks to run; a repeated award has no effect
 * @param confirmed results that the worker can drop, because the ledger has committed or rejected
 *     them
 * @param stored steps that the ledger has stored, so that their handlers can continue; from level 4
 *     on also cancels, see {@link StepId#ofCancel}
 * @param revoked tasks to stop, because their results are no longer wanted
 * @param recalled tasks that another peer could run at once; the worker returns them unless they
 *     have started
 */
public record Orders(
    long incarnation,
    long awardsSent,
    long bid,
    List<AwardedTask> awards,
    List<AwardId> confirmed,
    List<StepId> stored,
    List<AwardId> revoked,
    List<AwardId> recalled) {
  /** In place of a {@link #bid}, makes the worker report its bid and its load again. */
  public static final long REPORT_AGAIN = -1;

  /** Asks a worker for its standing bid, because the leader has none. */
  public static Orders askingForBid(WorkerId worker) {
    return new Orders(
        worker.incarnation(), 0, 0, List.of(), List.of(), List.of(), List.of(), List.of());
  }

  /**
   * Returns one part of orders that are too large for one message. The awards are spread over the
   * parts; all other lists go into the first part.
   *
   * @param later the number of awards in the parts that follow
   */
  public Orders part(List<AwardedTask> some, int later, boolean first) {
    return first
        ? new Orders(
            incarnation, awardsSent - later, bid, some, confirmed, stored, revoked, recalled)
        : new Orders(
            incarnation, awardsSent - later, bid, some, List.of(), List.of(), List.of(), List.of());
  }

  /** Returns whether the leader asks for the worker's bid, because it does not know the worker. */
  public boolean asksForBid() {
    return bid == 0;
  }

  /**
   * A task to run.
   *
   * @param at when the task was awarded, by the ledger's clock
   * @param entries the task's history, or its beginning; see also {@link
   *     dev.mesh.protocols.tasks.history.CachedPart} and {@link #batch}
   * @param isCut whether the history has more entries, see {@link WorkerCall.ReadSteps}
   * @param seed empty below level 4
   * @param failures the failed attempts since the last manual retry; 0 below level 4
   */
  public record AwardedTask(
      String id,
      long token,
      int attempt,
      long at,
      TaskContent content,
      List<HistoryEntry> entries,
      boolean isCut,
      Optional<Seed> seed,
      int failures) {
    // The flags of the binary form.
    private static final int IS_CUT = 1;
    private static final int HAS_SEED = 2;
    private static final int HAS_FAILURES = 4;

    /** Returns the latest award of a task, with the first entries of its history. */
    public static AwardedTask of(TaskRecord task, List<HistoryEntry> first, Optional<Seed> seed) {
      TaskRecord.Award latest = task.award().orElseThrow();

      boolean isCut = first.size() < task.history().entries().size();
      return new AwardedTask(
          task.id(),
          latest.token(),
          latest.attempt(),
          latest.at(),
          task.content(),
          first,
          isCut,
          seed,
          seed.isPresent() ? task.tries().failures() : 0);
    }

    public AwardedTask with(List<HistoryEntry> first, boolean hasMore) {
      return new AwardedTask(id, token, attempt, at, content, first, hasMore, seed, failures);
    }

    /** Returns the award of a key's head with the next tasks of that key. */
    public AwardedTask withBatch(List<BatchedTask> tasks) {
      if (tasks.isEmpty()) {
        return this;
      }
      List<HistoryEntry> all = new ArrayList<>(entries);
      all.add(new HistoryEntry(EntryKind.BATCH, 0, BatchedTask.toBytes(tasks)));
      return with(all, isCut);
    }

    private boolean hasBatch() {
      return !entries.isEmpty() && EntryKind.BATCH.matches(entries.get(entries.size() - 1).name());
    }

    /** Returns the tasks that the worker may run behind this one. */
    public List<BatchedTask> batch() {
      return hasBatch()
          ? BatchedTask.fromBytes(entries.get(entries.size() - 1).result())
          : List.of();
    }

    /** Returns the {@link #entries} that belong to the history. */
    public List<HistoryEntry> history() {
      return hasBatch() ? entries.subList(0, entries.size() - 1) : entries;
    }

    /** Returns the approximate size of the binary form. */
    public int bytes() {
      return content.length()
          + (entries.isEmpty() ? 0 : entries.stream().mapToInt(History::bytesOf).sum());
    }

    void writeTo(BinaryWriter out) {
      content.writeTo(out.text(id).i64(token).i32(attempt).i64(at));
      out.list(entries, HistoryEntry::writeTo);
      out.u8(
          (isCut ? IS_CUT : 0)
              | (seed.isPresent() ? HAS_SEED : 0)
              | (failures > 0 ? HAS_FAILURES : 0));
      seed.ifPresent(it -> it.writeTo(out));
      if (failures > 0) {
        out.i32(failures);
      }
    }

    static AwardedTask readFrom(BinaryReader in) {
      String id = in.text();
      long token = in.i64();
      int attempt = in.i32();
      long at = in.i64();
      TaskContent content = TaskContent.readFrom(in);
      List<HistoryEntry> entries = in.list(HistoryEntry::readFrom);
      int flags = in.u8();
      Optional<Seed> seed =
          (flags & HAS_SEED) != 0 ? Optional.of(Seed.readFrom(in)) : Optional.empty();
      return new AwardedTask(
          id,
          token,
          attempt,
          at,
          content,
          entries,
          (flags & IS_CUT) != 0,
          seed,
          (flags & HAS_FAILURES) != 0 ? in.i32() : 0);
    }
  }

  /**
   * Identifies a stored report of a run.
   *
   * @param name its {@link WorkerReport.Result#lastEntry}, which several reports may share
   * @param number its {@link WorkerReport.Result#number}; 0 if the worker or the leader is of
   *     release 0.3, which knows only the name
   */
  public record StepId(AwardId run, String name, long number) {
    public static StepId of(WorkerReport.Result report) {
      return new StepId(
          new AwardId(report.id(), report.token()), report.lastEntry(), report.number());
    }

    /** Tells an exact run that the ledger has stored a cancel. No report has this name. */
    public static StepId ofCancel(AwardId run) {
      return new StepId(run, EntryKind.CANCEL.entry(), 0);
    }

    public boolean isCancel() {
      return name.equals(EntryKind.CANCEL.entry());
    }

    /** Returns whether this confirms a report. */
    public boolean confirms(WorkerReport.Result report) {
      return number == 0 ? name.equals(report.lastEntry()) : number == report.number();
    }
  }

  /** The id of a task and the fencing token of one of its awards. */
  public record AwardId(String id, long token) {}
}
