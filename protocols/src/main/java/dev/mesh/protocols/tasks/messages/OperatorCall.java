package dev.mesh.protocols.tasks.messages;

import dev.mesh.protocols.tasks.data.Compat;
import dev.mesh.protocols.tasks.data.KindRetention;
import dev.mesh.protocols.tasks.data.Repair;
import dev.mesh.protocols.tasks.data.Team;
import dev.mesh.protocols.tasks.forms.Code;
import dev.mesh.protocols.tasks.spec.Limit;

/**
 * A call that sets or reads the rules of a kind or a limit, or repairs a task. Retentions, whole
 * histories and repairs need level 2.
 */
public sealed interface OperatorCall extends Call {
  /**
   * Pauses or resumes a kind of task. Waiting tasks of a paused kind get no worker.
   *
   * @param paused whether the kind is paused from now on
   */
  @Code(6)
  record SetPaused(long number, String kind, boolean paused)
      implements OperatorCall, SealedChange {}

  /** Asks for the paused kinds. */
  @Code(7)
  record GetPaused(long number) implements OperatorCall, Read {}

  /**
   * Overrides the rate or the cap of a key in one ledger. The answer is {@link Answer.Taken}. This
   * call and the next two need level 4.
   */
  @Code(86)
  record SetLimit(long number, Limit limit) implements OperatorCall, SealedChange {}

  /** Removes the overrides of a key in one ledger. The answer is {@link Answer.Taken}. */
  @Code(87)
  record ResetLimit(long number, String key) implements OperatorCall, SealedChange {}

  /** Asks for the limits of the first keys behind {@code after} that a ledger counts. */
  @Code(88)
  record ListLimits(long number, String prefix, String after, int maxKeys)
      implements OperatorCall, Read {}

  /** Sets the retention of a kind in one ledger. The answer is {@link Answer.Taken}. */
  @Code(42)
  record SetRetention(long number, KindRetention retention) implements OperatorCall, SealedChange {}

  @Code(43)
  record GetRetentions(long number) implements OperatorCall, Read {}

  /** Makes a team known to one ledger, or changes its quotas. Needs level 4. */
  @Code(90)
  record SetTeam(long number, Team team) implements OperatorCall, SealedChange {}

  @Code(91)
  record GetTeams(long number) implements OperatorCall, Read {}

  /**
   * Tells one ledger that a kind is exact, which a run without steps does not show. The answer is
   * {@link Answer.Taken}. It needs level 4.
   */
  @Code(89)
  record DeclareExact(long number, String kind) implements OperatorCall, SealedChange {}

  /** Chooses the rules of a kind in one ledger. The answer is {@link Answer.Taken}. */
  @Code(67)
  record SetCompat(long number, String kind, Compat compat) implements OperatorCall, SealedChange {}

  @Code(68)
  record GetCompatKinds(long number) implements OperatorCall, Read {}

  /**
   * Asks for all entries of any kept task from a position on. The answer is {@link Answer.History}.
   */
  @Code(44)
  record ReadHistory(long number, String id, int from) implements OperatorCall, Read {}

  /** Asks what a repair would do. The answer is {@link Answer.Planned}. */
  @Code(45)
  record PlanRepair(long number, String id, Repair repair) implements OperatorCall, Read {}

  /**
   * Repairs a task, once for each call. Give it the check and the copy's id from a plan. The answer
   * is {@link Answer.Taken}.
   */
  @Code(46)
  record RepairTask(long number, String id, Repair repair) implements OperatorCall, SealedChange {}
}
