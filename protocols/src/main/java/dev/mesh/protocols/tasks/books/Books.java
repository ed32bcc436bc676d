package dev.mesh.protocols.tasks.books;

import dev.mesh.protocols.tasks.heads.LedgerClock;
import dev.mesh.protocols.tasks.heads.Queues;
import dev.mesh.protocols.tasks.spec.LedgerId;
import dev.mesh.protocols.tasks.spec.Moment;
import dev.mesh.protocols.tasks.state.LedgerState;

/**
 * The state that all parts of a desk read and write. A part takes what it needs from here when it
 * is built.
 *
 * <ul>
 *   <li>the size and the work of an entry: {@link Drafts};
 *   <li>the end of a task, and a rule that throws: {@link Endings};
 *   <li>the space for open tasks: {@link DiskShares}, {@link ChildRoom};
 *   <li>how long ended tasks are kept: {@link Forgetting}.
 * </ul>
 */
public record Books(
    LedgerState state,
    LedgerId ledger,
    DeskSettings settings,
    LedgerClock clock,
    Queues queues,
    Drafts drafts,
    Endings endings,
    DiskShares shares,
    ValueReferences references,
    Pauses pauses,
    AnswerQueue answers,
    TaskListener listener) {

  /** Opens the books of a replica that has become the leader. */
  public static Books open(
      LedgerState state,
      LedgerId ledger,
      DeskSettings settings,
      TaskListener listener,
      Moment now) {
    LedgerClock clock = new LedgerClock(state.stamp(), now);
    Drafts drafts = new Drafts(state);
    return new Books(
        state,
        ledger,
        settings,
        clock,
        new Queues(state, clock),
        drafts,
        new Endings(state, clock, drafts, listener),
        new DiskShares(state, settings, ledger.count()),
        new ValueReferences(state, clock, drafts),
        new Pauses(state),
        new AnswerQueue(),
        listener);
  }
}
