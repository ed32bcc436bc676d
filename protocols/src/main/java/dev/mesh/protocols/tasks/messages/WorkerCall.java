package dev.mesh.protocols.tasks.messages;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.placement.CapabilityMatch;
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
}
