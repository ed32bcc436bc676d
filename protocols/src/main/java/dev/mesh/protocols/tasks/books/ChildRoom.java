package dev.mesh.protocols.tasks.books;

import dev.mesh.protocols.tasks.heads.Queues;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.state.LedgerState;
import dev.mesh.protocols.tasks.table.TaskRow;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Decides which children have room in the ledger. Beyond the reserve of {@link DiskShares}, a kind
 * still gets one child at a time for each generation, so that parents always end.
 */
public final class ChildRoom {
  /** The most children beyond the reserve. */
  private static final int MAX_BEYOND = 1_000;

  /** The children of one kind with the same number of ancestors. */
  private record Generation(String kind, int depth) {}

  private final LedgerState state;
  private final DiskShares shares;
  private final Queues queues;

  /** The id of the latest child of each generation that is beyond the reserve. */
  private final Map<Generation, String> beyond = new HashMap<>();

  /** Such children that are not committed yet. */
  private final Map<Generation, StepCommand> starting = new HashMap<>();

  public ChildRoom(LedgerState state, DiskShares shares, Queues queues) {
    this.state = state;
    this.shares = shares;
    this.queues = queues;
  }

  /**
   * Reserves room for the children among some commands, and returns the number of commands before
   * the first child without room. Pass these commands to {@link #committed} later.
   */
  public int reserve(TaskRow parent, List<StepCommand> commands) {
    int count = 0;
    for (StepCommand command : commands) {
      if (command instanceof StepCommand.StartChild child) {
        if (!hasRoom(parent, child)) {
          break;
        }
        count(child, 1);
      }
      count++;
    }
    return count;
  }

  /** Takes over from {@link #reserve}, right after the commands were applied. */
  @SuppressWarnings("ReferenceEquality") // other parents may have equal commands
  public void committed(String parent, List<StepCommand> commands) {
    for (StepCommand command : commands) {
      if (command instanceof StepCommand.StartChild child) {
        count(child, -1);
        for (Generation it : List.copyOf(starting.keySet())) {
          if (starting.get(it) == child) {
            starting.remove(it);
            state.children().findNew(parent, child.name()).ifPresent(id -> beyond.put(it, id));
          }
        }
      }
    }
  }

  private void count(StepCommand.StartChild child, int sign) {
    shares.addUncommitted(child.content().readKind(), sign * bytesOf(child));
  }

  private static long bytesOf(StepCommand.StartChild child) {
    return (long) child.bytes()
        + child.notification().map(it -> TaskRecord.bytes("", it)).orElse(0);
  }

  private boolean hasRoom(TaskRow parent, StepCommand.StartChild child) {
    String kind = child.content().readKind();
    if (!queues.hasLineFor(child.content().readSpec().requirement())) {
      return false;
    } else if (shares.hasRoom(kind, bytesOf(child), 1)) {
      return true;
    }
    int depth = depthOf(parent) + 1;
    return shares.hasRoom(kind, bytesOf(child), depth)
        || mayGoBeyond(new Generation(kind, depth), child);
  }

  private boolean mayGoBeyond(Generation generation, StepCommand child) {
    if (beyond.size() >= MAX_BEYOND) {
      beyond.values().removeIf(id -> !isOpen(id));
    }
    return beyond.size() < MAX_BEYOND
        && !(beyond.containsKey(generation) && isOpen(beyond.get(generation)))
        && starting.putIfAbsent(generation, child) == null;
  }

  private boolean isOpen(String id) {
    return state.findBrief(id).filter(it -> it.record().isOpen()).isPresent();
  }

  /** Counts the ancestors of a task that the ledger still has. */
  private int depthOf(TaskRow task) {
    int depth = 0;
    int most = (int) task.id().chars().filter(it -> it == ':').count();
    for (Optional<TaskRow> next = parentOf(task); next.isPresent() && depth < most; depth++) {
      next = parentOf(next.get());
    }
    return depth;
  }

  private Optional<TaskRow> parentOf(TaskRow task) {
    return state.children().parentOf(task).flatMap(state::findBrief);
  }
}
