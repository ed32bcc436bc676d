package dev.mesh.protocols.tasks.messages;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.placement.Heat;
import dev.mesh.protocols.placement.Performance;
import dev.mesh.protocols.tasks.history.Continuation;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.spec.WorkerId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * A message from a worker to the ledger's leader. Reports may be lost: results are repeated until
 * the ledger has confirmed them, and the other parts are repeated when the leader asks again.
 *
 * @param bid the worker's offer to run tasks; empty if the leader already has the latest bid
 * @param held the number of tasks that the worker holds for its shared slots
 * @param awardsSeen the latest {@link Orders#awardsSent} that the worker had received when it
 *     counted {@code held}
 * @param results the results of handlers and of their steps
 * @param running tasks that the worker has held for a while
 * @param returned tasks that the worker gives back to the ledger
 * @param heldInOwnSlots the same as {@code held} for each kind with slots of its own, unless it is
 *     0
 */
public record WorkerReport(
    WorkerId worker,
    Optional<StandingBid> bid,
    int held,
    long awardsSeen,
    List<Result> results,
    List<Running> running,
    List<Returned> returned,
    Map<String, Integer> heldInOwnSlots) {

  /** Creates the report of a worker whose kinds all share its slots. */
  public WorkerReport(
      WorkerId worker,
      Optional<StandingBid> bid,
      int held,
      long awardsSeen,
      List<Result> results,
      List<Running> running,
      List<Returned> returned) {
    this(worker, bid, held, awardsSeen, results, running, returned, Map.of());
  }

  /**
   * Returns one part of a split report, with some of the results. The first part also has the rest
   * of the report.
   */
  public WorkerReport part(List<Result> some, boolean first) {
    return first
        ? new WorkerReport(worker, bid, held, awardsSeen, some, running, returned, heldInOwnSlots)
        : new WorkerReport(
            worker, Optional.empty(), held, awardsSeen, some, List.of(), List.of(), heldInOwnSlots);
  }

  /**
   * The offer of a peer, valid until the peer replaces it.
   *
   * @param number the version of the bid, which increases with every change
   * @param slots the number of tasks that the peer runs at once; 0 if it accepts none
   * @param queue the number of further tasks that may wait at the peer
   * @param resources the free share of processor time or memory, whichever is smaller
   * @param performance the peer's recent runs, by kind
   * @param shards the shards of hash placement that the peer hosts
   * @param ownRoom the kinds that do not use {@code slots} and {@code queue}; from feature level 2
   *     on
   * @param cpuPercent the load of the machine; {@link Heat#UNKNOWN_PERCENT} below feature level 4
   */
  public record StandingBid(
      long number,
      Set<String> kinds,
      Set<String> capabilities,
      int slots,
      int queue,
      double resources,
      Map<String, Performance> performance,
      Set<Integer> shards,
      Map<String, Room> ownRoom,
      int cpuPercent) {
    public StandingBid {
      kinds = Set.copyOf(kinds);
      capabilities = Set.copyOf(capabilities);
      performance = Map.copyOf(performance);
      shards = Set.copyOf(shards);
      ownRoom = Map.copyOf(ownRoom);
    }

    public Room roomFor(String kind) {
      Room own = ownRoom.get(kind);
      return own == null ? new Room(slots, queue) : own;
    }

    /** Creates the bid of a peer that hosts no shard. */
    public StandingBid(
        long number,
        Set<String> kinds,
        Set<String> capabilities,
        int slots,
        int queue,
        double resources,
        Map<String, Performance> performance) {
      this(
          number,
          kinds,
          capabilities,
          slots,
          queue,
          resources,
          performance,
          Set.of(),
          Map.of(),
          Heat.UNKNOWN_PERCENT);
    }
  }

  /**
   * The result of a run of a handler, or of its latest steps.
   *
   * @param output the result, or the error as UTF-8; a {@link History.Wait} for {@link
   *     Outcome#SUSPENDED}, and a {@link Continuation} for {@link Outcome#CONTINUED}, and the
   *     {@link #number} of a {@link Outcome#STEP}
   * @param commands what the handler has added to its history since its last result
   */
  public record Result(
      String id,
      long token,
      long startedAt,
      Outcome outcome,
      Bytes output,
      List<StepCommand> commands) {
    /** The most bytes of commands in one message. */
    private static final int PART_BYTES = 512 * 1024;

    /** The largest output that fits into a message and into a log entry. */
    private static final int MAX_OUTPUT_BYTES = 928 * 1024;

    public Result(String id, long token, long startedAt, Outcome outcome, Bytes output) {
      this(id, token, startedAt, outcome, output, List.of());
    }

    public Result startedAt(long time) {
      return new Result(id, token, time, outcome, output, commands);
    }

    /** Returns the result without some of its commands. */
    public Result without(Predicate<StepCommand> isLeftOut) {
      return commands.stream().noneMatch(isLeftOut)
          ? this
          : new Result(
              id,
              token,
              startedAt,
              outcome,
              output,
              commands.stream().filter(isLeftOut.negate()).toList());
    }

    /** Returns the report of steps with its number among the reports of the run, from 1. */
    public Result numbered(long number) {
      Bytes binary = new BinaryWriter(Long.BYTES).i64(number).done();
      return new Result(id, token, startedAt, outcome, binary, commands);
    }

    /** Returns the number of a report of steps; 0 if it has none. */
    public long number() {
      return outcome == Outcome.STEP && output.length() == Long.BYTES
          ? new BinaryReader(output).i64()
          : 0;
    }

    /**
     * Splits the result into parts that each fit into a message. All but the last are reports of
     * steps, and each must be stored before the next is sent.
     */
    public List<Result> parts() {
      if (bytes() <= PART_BYTES) {
        return List.of(this);
      }
      int firstChild =
          (int) commands.stream().takeWhile(it -> !(it instanceof StepCommand.StartChild)).count();
      List<Result> parts = new ArrayList<>();
      for (List<StepCommand> some :
          StepCommand.split(
              StepCommand.withStepsBefore(firstChild, commands),
              StepCommand::encodedBytes,
              PART_BYTES)) {
        parts.add(new Result(id, token, 0, Outcome.STEP, Bytes.EMPTY, some));
      }
      if (outcome != Outcome.STEP) {
        parts.removeIf(it -> it.commands().isEmpty());
        parts.add(new Result(id, token, startedAt, outcome, output).failedIfTooLarge());
      }
      return parts;
    }

    /** Returns a failure in place of a result that no log entry can hold. */
    public Result failedIfTooLarge() {
      if (output.length() <= MAX_OUTPUT_BYTES) {
        return this;
      }
      String error =
          "the end of the run has %s bytes, more than %s; continue as new with a smaller payload, or take signals of fewer names"
              .formatted(output.length(), MAX_OUTPUT_BYTES);
      return new Result(
          id, token, startedAt, Outcome.PERMANENT_FAILURE, Bytes.utf8(error), commands);
    }

    /** Returns the entry of the last command. */
    public String lastEntry() {
      return commands.isEmpty() ? "" : commands.get(commands.size() - 1).entry();
    }

    public int bytes() {
      return output.length() + StepCommand.bytes(commands);
    }
  }

  /** The outcomes of a run or a step. The order is part of the binary form. */
  public enum Outcome {
    SUCCESS,
    /** The run has failed, and the task may be retried. */
    FAILURE,
    /** The run has failed, and a retry cannot help. */
    PERMANENT_FAILURE,
    /** The handler goes on when its commands are stored. */
    STEP,
    /** The run has ended because the handler waits, see {@link History.Wait}. */
    SUSPENDED,
    /** The task starts afresh, see {@link Continuation}. */
    CONTINUED,
    /** The worker's code does not match the task's history or payload; other code may. */
    WRONG_VERSION;

    /**
     * Returns whether the answer to a {@link WorkerCall.Finish} with this outcome is the task's
     * state.
     */
    public boolean isAnsweredWithTask() {
      return this != STEP && this != SUSPENDED && this != CONTINUED;
    }

    public boolean isFailure() {
      return this == FAILURE || this == PERMANENT_FAILURE;
    }
  }

  /**
   * A task that the worker has held for a while.
   *
   * @param startedAt the start time of the handler; 0 while the task waits for a slot
   */
  public record Running(String id, long token, long startedAt, Optional<String> progress) {}

  public record Returned(String id, long token, String why) {}

  /** How many tasks a peer runs at once, and how many further ones may wait at the peer. */
  public record Room(int slots, int queue) {
    public int tasks() {
      return slots + queue;
    }
  }
}
