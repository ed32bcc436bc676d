package dev.mesh.protocols.tasks.ledger;

import dev.mesh.protocols.tasks.spec.Limit;
import java.util.Optional;

/**
 * The rate or the cap of a limit's key, as an operator sees it.
 *
 * @param ofTasks the limit of the latest task that has asked for a permit
 * @param used the permits that are taken
 * @param waiting the tasks in the limit's queues, without those that are far behind in a lane
 */
public record LimitUse(
    String key,
    boolean isRate,
    Optional<Limit> ofTasks,
    Optional<Limit> ofOperator,
    long used,
    long waiting) {}
