package dev.mesh.task.replay.history;

import dev.mesh.protocols.tasks.data.Compat;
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
 */
public record HandlerRules(
    Optional<KindPolicy> policy,
    boolean numbersRepeatedNames,
    boolean keepsBytesAndTexts,
    boolean guardsSteps,
    boolean passesExceptions,
    boolean hasStickyCancel,
    boolean warnsOfSpelling) {
  public static final HandlerRules UNTYPED =
      new HandlerRules(Optional.empty(), false, false, false, false, false, false);

  public static HandlerRules typed(KindPolicy policy) {
    return new HandlerRules(Optional.of(policy), true, true, true, true, true, true);
  }

  public boolean isStrict() {
    return policy.filter(it -> it.kind().isStrict()).isPresent();
  }

  /** Returns whether values and calls are treated as in 0.4, which had no strict kinds. */
  public boolean followsRelease04(RunHost host) {
    return host.compat() == Compat.RELEASE_04 && !isStrict();
  }
}
