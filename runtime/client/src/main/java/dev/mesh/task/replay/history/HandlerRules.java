package dev.mesh.task.replay.history;

import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.data.Compat;
import dev.mesh.protocols.tasks.history.FixMark;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.replay.host.RunHost;
import java.util.Optional;

/**
 * The small differences between the modes of a run, as named questions. The large ones lie behind
 * interfaces, see {@code RunParts}.
 *
 * @param policy the retries and the time-out of the kind, which its steps and its task inherit
 * @param mayHaveBegunLeniently whether the task has begun before its kind became exact, and so
 *     perhaps before that kind was strict
 */
public record HandlerRules(
    RunMode mode,
    Optional<KindPolicy> policy,
    boolean mayHaveBegunLeniently,
    Optional<FixMark> fixMark) {
  public static final HandlerRules UNTYPED =
      new HandlerRules(RunMode.UNTYPED, Optional.empty(), false, Optional.empty());

  /** Returns the rules for a run of a typed kind that has loaded its history, and made no call. */
  public static HandlerRules typed(KindPolicy policy, RunHistory history, int level) {
    RunMode mode = RunMode.of(policy.kind(), history, level);
    return new HandlerRules(
        mode,
        Optional.of(policy),
        mode == RunMode.OLDER_TASK && history.hasBegun(),
        policy.fixMarkOf(history, mode));
  }

  public boolean isExact() {
    return mode == RunMode.EXACT;
  }

  /** Returns whether only a decision may fail the task. */
  public boolean waitsForFix() {
    return isExact() && fixMark.isPresent();
  }

  /** Returns whether the kind is exact, even if this run is not. Its calls may then have undos. */
  public boolean hasExactKind() {
    return isExact() || mode == RunMode.OLDER_TASK;
  }

  /** Returns whether the second use of a name becomes {@code NAME.2}, or else fails the task. */
  public boolean numbersRepeatedNames() {
    return mode != RunMode.UNTYPED;
  }

  /** Returns whether bytes and plain texts travel as they are, or else as JSON. */
  public boolean keepsBytesAndTexts() {
    return mode != RunMode.UNTYPED;
  }

  /** Returns whether a framework may refuse a step, see {@code HandlerRun.guardSteps}. */
  public boolean guardsSteps() {
    return mode != RunMode.UNTYPED;
  }

  /** Returns whether a failed child gives its parent its own exception. */
  public boolean passesExceptions() {
    return mode != RunMode.UNTYPED;
  }

  /** Returns whether a field of the payload that its type lacks is logged. */
  public boolean warnsOfSpelling() {
    return mode != RunMode.UNTYPED;
  }

  /** Returns whether ids tell the calls of one name apart. Otherwise they are ignored. */
  public boolean namesCallsById() {
    return isExact();
  }

  /** Returns whether the first run gets the failure of a step from its stored form, too. */
  boolean copiesFailures() {
    return isExact();
  }

  /** Returns whether the outcome of a step is stored with the length of its last try. */
  public boolean storesDurations() {
    return isExact();
  }

  /**
   * Returns whether the outcomes of steps that start at most once have the order that all libraries
   * share. Otherwise they have that of Java's 0.5.
   */
  public boolean hasCommonOrder() {
    return isExact();
  }

  /**
   * Returns whether the run has a behaviour that contradicts 0.4. An exact kind asks only the
   * level.
   */
  public boolean allows(Behaviour behaviour, RunHost host) {
    return behaviour.isAt(host.level()) && (host.compat() != Compat.RELEASE_04 || hasExactKind());
  }

  /** Returns whether neither a step nor the task is retried after this failure. */
  public boolean isPermanent(Throwable failure) {
    return failure instanceof PermanentFailure
        || policy.filter(it -> it.kind().doesNotRetry(failure)).isPresent();
  }

  public boolean isStrict() {
    return policy.filter(it -> it.kind().isStrict()).isPresent();
  }

  /** An exact kind only warns in a run that is not exact, whose task may be older than it. */
  public boolean refusesLosses() {
    return isExact() || (isStrict() && !hasExactKind());
  }

  /** Returns whether values and calls are treated as in 0.4, which had no strict kinds. */
  public boolean followsRelease04(RunHost host) {
    return host.compat() == Compat.RELEASE_04 && !isStrict();
  }
}
