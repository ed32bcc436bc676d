package dev.mesh.protocols.tasks.data;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import java.util.List;

/**
 * An operator's change to one task.
 *
 * @param entry for {@link Action#RERUN} and {@link Action#COPY}, the step, child, timer or taken
 *     signal from which the workflow runs again, or empty text for its beginning; for {@link
 *     Action#DROP_SIGNAL} and {@link Action#REDELIVER}, the entry of the signal; for {@link
 *     Action#SUPPLY} and {@link Action#SUPPLY_FAILURE}, the step or the child
 * @param copy the id of the copy, in the same ledger; empty text lets the ledger choose one
 * @param by who asks, and perhaps why, for the note in the task's attempts
 * @param check the {@link RepairPlan#check} that the operator has seen, so that nothing else is
 *     done; 0 accepts any plan
 * @param isForced whether objections are only warnings; needs level 3
 * @param value the supplied result, or the message of the supplied failure
 */
public record Repair(
    Action action,
    String entry,
    String copy,
    String by,
    long check,
    boolean isForced,
    Bytes value) {
  private static final List<Action> ACTIONS = List.of(Action.values());

  /** The binary form adds this to the action of a forced repair. */
  private static final int FORCED = 0x80;

  /** The order is part of the binary form. */
  public enum Action {
    RERUN,
    COPY,
    DROP_SIGNAL,
    DELETE,
    TERMINATE,
    SUPPLY,
    SUPPLY_FAILURE,
    /** Queues an unread signal again. It needs level 4. */
    REDELIVER;

    public boolean isSupply() {
      return this == SUPPLY || this == SUPPLY_FAILURE;
    }

    /** Returns whether the action is a way out for a stuck task. Those need level 4. */
    public boolean isWayOut() {
      return this == TERMINATE || isSupply();
    }
  }

  /** Creates a repair that supplies nothing. */
  public Repair(Action action, String entry, String copy, String by, long check, boolean isForced) {
    this(action, entry, copy, by, check, isForced, Bytes.EMPTY);
  }

  /** Creates a repair that is not forced. */
  public Repair(Action action, String entry, String copy, String by, long check) {
    this(action, entry, copy, by, check, false);
  }

  /** Returns the repair that does exactly what a plan has shown. */
  public Repair following(RepairPlan plan) {
    return new Repair(
        action, entry, action == Action.COPY ? plan.task() : "", by, plan.check(), isForced, value);
  }

  public void writeTo(BinaryWriter out) {
    out.u8(ACTIONS.indexOf(action) | (isForced ? FORCED : 0));
    out.text(entry).text(copy).text(by).i64(check);
    if (action.isSupply()) {
      out.bytes(value);
    }
  }

  public static Repair readFrom(BinaryReader in) {
    int code = in.u8();
    if ((code & ~FORCED) >= ACTIONS.size()) {
      throw new BinaryReader.MalformedException(code + " is not the action of a repair");
    }
    Action action = ACTIONS.get(code & ~FORCED);
    return new Repair(
        action,
        in.text(),
        in.text(),
        in.text(),
        in.i64(),
        code >= FORCED,
        action.isSupply() ? in.bytes() : Bytes.EMPTY);
  }
}
