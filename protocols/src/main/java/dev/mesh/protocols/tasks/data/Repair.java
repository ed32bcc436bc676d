package dev.mesh.protocols.tasks.data;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import java.util.List;

/**
 * An operator's change to one task.
 *
 * @param entry for {@link Action#RERUN} and {@link Action#COPY}, the step, child, timer or taken
 *     signal from which the workflow runs again, or empty text for its beginning; for {@link
 *     Action#DROP_SIGNAL}, the entry of the signal
 * @param copy the id of the copy, in the same ledger; empty text lets the ledger choose one
 * @param by who asks, and perhaps why, for the note in the task's attempts
 * @param check the {@link RepairPlan#check} that the operator has seen, so that nothing else is
 *     done; 0 accepts any plan
 * @param isForced whether objections are only warnings; needs level 3
 */
public record Repair(
    Action action, String entry, String copy, String by, long check, boolean isForced) {
  private static final List<Action> ACTIONS = List.of(Action.values());

  /** The binary form adds this to the action of a forced repair. */
  private static final int FORCED = 0x80;

  /** The order is part of the binary form. */
  public enum Action {
    RERUN,
    COPY,
    DROP_SIGNAL,
    DELETE
  }

  /** Creates a repair that is not forced. */
  public Repair(Action action, String entry, String copy, String by, long check) {
    this(action, entry, copy, by, check, false);
  }

  /** Returns the repair that does exactly what a plan has shown. */
  public Repair following(RepairPlan plan) {
    return new Repair(
        action, entry, action == Action.COPY ? plan.task() : "", by, plan.check(), isForced);
  }

  public void writeTo(BinaryWriter out) {
    out.u8(ACTIONS.indexOf(action) | (isForced ? FORCED : 0));
    out.text(entry).text(copy).text(by).i64(check);
  }

  public static Repair readFrom(BinaryReader in) {
    int code = in.u8();
    if ((code & ~FORCED) >= ACTIONS.size()) {
      throw new BinaryReader.MalformedException(code + " is not the action of a repair");
    }
    return new Repair(
        ACTIONS.get(code & ~FORCED), in.text(), in.text(), in.text(), in.i64(), code >= FORCED);
  }
}
