package dev.mesh.task.replay.history;

import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.data.Compat;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.replay.host.RunHost;
import java.util.Optional;

/**
 * The rules in which the handler of a typed kind differs from a plain one. Plain handlers keep the
 * rules of release 0.3.
 *
 * @param policy the retries and the time-out of the kind, which its steps and its task inherit
 * @param numbersRepeatedNames whether the second use of a name becomes {@code NAME.2}. Otherwise it
 *     fails the task
 * @param keepsBytesAndTexts whether bytes and plain texts travel as they are. Otherwise every value
 *     with a type is JSON
 * @param guardsSteps whether a framework may refuse a step, see {@code HandlerRun.guardSteps}
 * @param passesExceptions whether a failed child gives its parent its own exception
 * @param hasStickyCancel whether the cancel is sticky although the handler has not asked for that
 * @param warnsOfSpelling whether a field of the payload that its type lacks is logged
 * @param isExact whether the run is exact, which its kind and its history decide together
 * @param mayHaveBegunLeniently whether the task has begun before its kind became exact, and so
 *     perhaps before that kind was strict
 */
public record HandlerRules(
    Optional<KindPolicy> policy,
    boolean numbersRepeatedNames,
    boolean keepsBytesAndTexts,
    boolean guardsSteps,
    boolean passesExceptions,
    boolean hasStickyCancel,
    boolean warnsOfSpelling,
    boolean isExact,
    boolean mayHaveBegunLeniently) {
  public static final HandlerRules UNTYPED =
      new HandlerRules(Optional.empty(), false, false, false, false, false, false, false, false);

  /** Returns the rules for a run of a typed kind that has loaded its history, and made no call. */
  public static HandlerRules typed(KindPolicy policy, RunHistory history, int level) {
    boolean isOld = policy.kind().isExact() && !history.isExact() && history.hasBegun();
    boolean isExact =
        policy.kind().isExact()
            && !isOld
            && (history.isExact() || Behaviour.EXACT_KINDS.isAt(level));
    return new HandlerRules(
        Optional.of(policy), true, true, true, true, true, true, isExact, isOld);
  }

  /** Returns whether calls may have undos. An older task of an exact kind runs them, too. */
  public boolean hasUndos() {
    return policy.filter(it -> it.kind().isExact()).isPresent();
  }

  /** Returns whether ids tell the calls of one name apart. Otherwise they are ignored. */
  public boolean namesCallsById() {
    return isExact;
  }

  /** Returns whether the first run gets the failure of a step from its stored form, too. */
  boolean copiesFailures() {
    return isExact;
  }

  /** Returns whether the outcome of a step is stored with the length of its last try. */
  public boolean storesDurations() {
    return isExact;
  }

  /**
   * Returns whether the outcomes of steps that start at most once have the order that all libraries
   * share. Otherwise they have that of Java's 0.5.
   */
  public boolean hasCommonOrder() {
    return isExact;
  }

  /** Returns whether a step with 0 retries is taken for one that should not run again. */
  public boolean warnsOfZeroRetries() {
    return !isExact && policy.filter(it -> it.kind().retries() > 0).isPresent();
  }

  /**
   * Returns whether the run has a behaviour that contradicts 0.4. An exact kind asks only the
   * level.
   */
  public boolean allows(Behaviour behaviour, RunHost host) {
    return behaviour.isAt(host.level())
        && (host.compat() != Compat.RELEASE_04
            || policy.filter(it -> it.kind().isExact()).isPresent());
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
    return isExact || (isStrict() && !policy.orElseThrow().kind().isExact());
  }

  /** Returns whether values and calls are treated as in 0.4, which had no strict kinds. */
  public boolean followsRelease04(RunHost host) {
    return host.compat() == Compat.RELEASE_04 && !isStrict();
  }
}
