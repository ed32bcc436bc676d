package dev.mesh.protocols.decision;

import dev.mesh.protocols.clock.FutureStamps;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Finds the decisions whose time is over. A decision that was proposed under a clock that was ahead
 * stays open for no longer than its proposer meant ({@link FutureStamps}). Not replicated, and not
 * thread-safe.
 */
public final class DecisionExpiry {
  private record Key(String id, long proposedAtMillis) {}

  private final FutureStamps<Key> stamps = new FutureStamps<>();

  /** Returns the commands that end the open decisions whose deadline has passed. */
  public List<DecisionCommand> overdue(DecisionTable table, long meshMillis, long monotonicMillis) {
    List<DecisionCommand> commands = new ArrayList<>();
    Set<Key> open = new HashSet<>();
    for (Decision decision : table.open()) {
      Motion motion = decision.motion();
      Key key = new Key(motion.id(), motion.proposedAtMillis());
      open.add(key);
      long nowMillis = stamps.timeOf(key, motion.proposedAtMillis(), meshMillis, monotonicMillis);
      if (nowMillis >= motion.deadlineMillis()) {
        commands.add(new DecisionCommand.Expire(motion.id(), nowMillis));
      }
    }
    stamps.forgetIf(key -> !open.contains(key));
    return commands;
  }
}
