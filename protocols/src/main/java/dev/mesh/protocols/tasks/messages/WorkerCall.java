package dev.mesh.protocols.tasks.messages;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.placement.CapabilityMatch;
import dev.mesh.protocols.placement.Heat;
import dev.mesh.protocols.placement.Requirement;
import dev.mesh.protocols.tasks.forms.Code;
import dev.mesh.protocols.tasks.messages.WorkerReport.Result;
import dev.mesh.protocols.tasks.spec.WorkerId;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** A call from a worker, or about the tasks that workers can get or hold. */
public sealed interface WorkerCall extends Call {
  /**
   * Asks for waiting tasks, for a program outside the mesh. The ledger answers when there is a
   * task, or after {@code waitMillis}. A claim for a specific task is answered at once.
   *
   * @param worker the program's worker id, which has the program's name and uses the number of this
   *     call as its incarnation
   * @param ownsSession whether the worker's session was opened for this claim alone
   * @param repeated whether an earlier answer may have been lost
   */
  @Code(11)
  record Claim(
      long number,
      WorkerId worker,
      Wanted wanted,
      long waitMillis,
      boolean ownsSession,
      boolean repeated)
      implements WorkerCall, Change {
    @Override
    public Call afterWaiting(long millis) {
      return new Claim(number, worker, wanted, Math.max(0, waitMillis - millis), ownsSession, true);
    }
  }

  /**
   * Ends a {@link Claim} whose program has gone. The ledger answers both calls without tasks.
   *
   * @param worker the worker of the claim
   * @param tasks the tasks that the claim got, and the program never saw; they wait again
   */
  @Code(16)
  record Withdraw(long number, WorkerId worker, List<String> tasks) implements WorkerCall, Change {}

  /**
   * Selects tasks for a claim.
   *
   * @param kinds the kinds that the program can run
   * @param capabilities the capabilities that the program has
   * @param task the only task that the program wants; empty for any task of those kinds
   * @param max the maximum number of tasks that the program takes at once. With 0, the claim only
   *     watches: it is answered without a task as soon as the program could get one
   */
  record Wanted(Set<String> kinds, Set<String> capabilities, Optional<String> task, int max) {
    /**
     * Only peers run this kind, because a program could approve a vote that nobody has voted for.
     */
    public static final String VOTE_KIND = "mesh.vote";

    public boolean accepts(Requirement requirement) {
      return kinds.contains(requirement.kind())
          && !requirement.kind().equals(VOTE_KIND)
          && CapabilityMatch.of(requirement, capabilities).coverage() == 1;
    }
  }

  /**
   * Asks for the tasks that a {@link Claim} could get now, and for the tasks that a session holds.
   *
   * @param kinds the kinds of tasks to list; empty for all kinds
   * @param capabilities what the program offers. If present, the list has only the tasks that a
   *     claim without an id gets, in the order of such claims
   * @param limit the maximum number of tasks in each of the two lists
   */
  @Code(15)
  record ListReady(
      long number,
      Set<String> kinds,
      Optional<Set<String>> capabilities,
      Optional<String> session,
      int limit)
      implements WorkerCall, Read {}

  /** Lists the tasks that programs outside the mesh hold under these sessions. */
  @Code(29)
  record ListHeld(long number, Set<String> sessions, int limit) implements WorkerCall, Read {}

  /** Assigns a waiting task to a specific peer. */
  @Code(14)
  record Assign(long number, String id, PeerId peer) implements WorkerCall, SealedChange {}

  /** Asks for the history of a task from a position on, for the run with this fencing token. */
  @Code(19)
  record ReadSteps(long number, String id, long token, int from) implements WorkerCall, Read {}

  /** Asks whether a program still holds a claimed task. The call can also carry a progress note. */
  @Code(12)
  record Progress(long number, String id, long token, Optional<String> progress)
      implements WorkerCall, Change {}

  /**
   * Says that a program no longer works on a claimed task. An open task waits again, and a stopped
   * one may clean up. From level 2 on.
   */
  @Code(32)
  record GiveBack(long number, String id, long token) implements WorkerCall, Change {}

  /** Reports the result of a claimed task, or of its latest steps. */
  @Code(13)
  record Finish(long number, Result result) implements WorkerCall, Change {}

  /**
   * Works like {@link Finish}, but a success that counts is answered with {@link Answer.Taken}. It
   * needs level 3.
   */
  @Code(59)
  record FinishBriefly(Finish finish) implements WorkerCall, Change {
    @Override
    public long number() {
      return finish.number();
    }
  }

  /**
   * A {@link Claim} of a program that tells its load. A bare claim is a bid with the defaults. This
   * call and the next three need level 4.
   */
  @Code(69)
  record Bid(Claim claim, Load load) implements WorkerCall, Change {
    @Override
    public long number() {
      return claim.number();
    }

    @Override
    public long waitMillis() {
      return claim.waitMillis();
    }

    @Override
    public Call afterWaiting(long millis) {
      return new Bid((Claim) claim.afterWaiting(millis), load);
    }
  }

  /**
   * A program's own report of its load.
   *
   * @param slots the tasks that it runs at once; 0 lets the leader infer them from the claims
   * @param cpuPercent the load of its machine, or {@link Heat#UNKNOWN_PERCENT}
   * @param instance tells the program from others of its name, across its sessions; may be empty
   */
  record Load(int slots, int cpuPercent, String instance) {
    public static final Load UNKNOWN = new Load(0, Heat.UNKNOWN_PERCENT, "");
  }

  /** Asks for the workers, and for the work that there is for them. */
  @Code(70)
  record GetWorkers(long number) implements WorkerCall, Read {}

  /** Asks for the bids for a task. */
  @Code(71)
  record GetBids(long number, String id) implements WorkerCall, Read {}

  /**
   * Drains a program, or ends that. The answer is {@link Answer.Taken}.
   *
   * @param worker {@code NAME} for all programs of that name, or {@code NAME@INSTANCE}
   */
  @Code(72)
  record SetDrained(long number, String worker, boolean isDrained)
      implements WorkerCall, SealedChange {}
}
