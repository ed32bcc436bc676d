package dev.mesh.task.data;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.Repair;
import dev.mesh.protocols.tasks.data.RepairPlan;
import dev.mesh.protocols.tasks.history.CallName;
import java.util.AbstractList;
import java.util.List;
import java.util.Objects;
import org.apiguardian.api.API;

/**
 * An operator's change to one task. Immutable: the methods that take a value return a copy.
 *
 * <pre>{@code
 * TaskRepair again = TaskRepair.rerunFrom("price").reason("the price list was wrong");
 * mesh.tasks().planRepair("order-1", again).thenCompose(plan -> {
 *   System.out.println("runs again: " + plan.again());
 *   return mesh.tasks().repair("order-1", again.check(plan.check()));
 * });
 * }</pre>
 */
public final class TaskRepair {
  /** The actions that {@link #of} takes. Further constants would break the switches of programs. */
  public enum Action {
    RERUN,
    COPY,
    DROP_SIGNAL,
    DELETE
  }

  /**
   * What a repair does.
   *
   * @param task the id of the copy, or else of the repaired task
   * @param again the steps, children, timers and signals that the handler goes through again
   * @param cancels the open children that are cancelled
   * @param unlisted how many further names the lists leave out
   * @param stopsRun whether a worker runs the task now, and loses it
   * @param check identifies this plan, see {@link TaskRepair#check(String)}
   * @param done false if nothing was changed yet
   */
  public record Plan(
      String task,
      List<String> again,
      List<String> cancels,
      int unlisted,
      boolean stopsRun,
      String check,
      boolean done) {

    /** Returns what stays wrong after the repair, each with its remedy. */
    public List<String> warnings() {
      return again instanceof WarnedCalls it ? it.warnings : List.of();
    }

    /**
     * Returns the calls whose undos never run, so that their effects stay. A descendant's call is
     * {@code ID/CALL}.
     */
    public List<String> skips() {
      return again instanceof WarnedCalls it ? it.skips : List.of();
    }

    @API(status = API.Status.INTERNAL)
    public Plan warning(List<String> warnings) {
      return warning(warnings, skips());
    }

    @API(status = API.Status.INTERNAL)
    public Plan warning(List<String> warnings, List<String> skips) {
      return new Plan(
          task, new WarnedCalls(again, warnings, skips), cancels, unlisted, stopsRun, check, done);
    }

    @API(status = API.Status.INTERNAL)
    public static Plan of(RepairPlan it, boolean done) {
      return new Plan(
              it.task(),
              it.again(),
              it.cancels(),
              it.unlisted(),
              it.stopsRun(),
              Long.toHexString(it.check()),
              done)
          .warning(it.warnings(), it.skips());
    }
  }

  /**
   * Carries the warnings and skips of a plan, because a new component would break its record
   * patterns.
   */
  private static final class WarnedCalls extends AbstractList<String> {
    private final List<String> calls;
    private final List<String> warnings;
    private final List<String> skips;

    WarnedCalls(List<String> calls, List<String> warnings, List<String> skips) {
      this.calls = List.copyOf(calls);
      this.warnings = List.copyOf(warnings);
      this.skips = List.copyOf(skips);
    }

    @Override
    public String get(int index) {
      return calls.get(index);
    }

    @Override
    public int size() {
      return calls.size();
    }
  }

  private final Repair.Action action;
  private final String entry;
  private final String copy;
  private final String reason;
  private final String check;
  private final boolean isForced;
  private final Bytes value;

  private TaskRepair(
      Repair.Action action,
      String entry,
      String copy,
      String reason,
      String check,
      boolean isForced,
      Bytes value) {
    this.action = action;
    this.entry = Objects.requireNonNull(entry, "the entry is null");
    this.copy = Objects.requireNonNull(copy, "the copy's id is null");
    this.reason = Objects.requireNonNull(reason, "the reason is null");
    this.check = check;
    this.isForced = isForced;
    this.value = value;
  }

  /** Returns a repair whose action is not known in advance. */
  public static TaskRepair of(Action action, String entry) {
    Objects.requireNonNull(action, "the action is null");
    return of(Repair.Action.valueOf(action.name()), entry, Bytes.EMPTY);
  }

  @API(status = API.Status.INTERNAL)
  public static TaskRepair of(Repair.Action action, String entry, Bytes value) {
    return new TaskRepair(action, entry, "", "", "", false, value);
  }

  /** Runs the workflow again from a step or another entry; from its beginning for empty text. */
  public static TaskRepair rerunFrom(String entry) {
    return of(Action.RERUN, entry);
  }

  /** Runs a copy of the workflow from an entry, and leaves the workflow as it is. */
  public static TaskRepair copyFrom(String entry) {
    return of(Action.COPY, entry);
  }

  /** Removes a signal that the handler has not taken, such as {@code signal:approved:2}. */
  public static TaskRepair dropSignal(String entry) {
    return of(Action.DROP_SIGNAL, entry);
  }

  /**
   * Queues an {@linkplain UnreadSignal#entry unread signal} again, with its value and its headers.
   */
  public static TaskRepair redeliver(String entry) {
    return of(Repair.Action.REDELIVER, entry, Bytes.EMPTY);
  }

  /** Deletes an ended or failed task, which frees its id. */
  public static TaskRepair delete() {
    return of(Action.DELETE, "");
  }

  /**
   * Ends an open or a stuck task and its attached descendants at once, as cancelled. No undo and no
   * clean-up runs.
   */
  public static TaskRepair terminate() {
    return of(Repair.Action.TERMINATE, "", Bytes.EMPTY);
  }

  /**
   * Stores the result of a step or a terminated child of an exact task, which then goes on.
   *
   * @param result as the call would have stored it, which is usually JSON; at most 256 KiB
   */
  public static TaskRepair supply(String call, byte[] result) {
    Objects.requireNonNull(result, "the result is null");
    return of(Repair.Action.SUPPLY, call, Bytes.wrap(result.clone()));
  }

  /** Works like {@link #supply}, and lets the call fail for good. */
  public static TaskRepair supplyFailure(String call, String message) {
    Objects.requireNonNull(message, "the message is null");
    return of(Repair.Action.SUPPLY_FAILURE, call, Bytes.utf8(message));
  }

  /** Sets the id of the copy; {@code ID:copy} by default. */
  public TaskRepair copy(String id) {
    return new TaskRepair(action, entry, id, reason, check, isForced, value);
  }

  /** Sets a text for the note in the task's attempts. */
  public TaskRepair reason(String text) {
    return new TaskRepair(action, entry, copy, text, check, isForced, value);
  }

  /**
   * Sets whether the mesh only warns of a repair that would go on from undone work, or leave an
   * open parent with an old result. A forced copy may also undo the work of its original.
   */
  public TaskRepair force(boolean is) {
    return new TaskRepair(action, entry, copy, reason, check, is, value);
  }

  /**
   * Lets the repair fail with {@code CONFLICT} unless it does exactly what a plan has shown.
   *
   * @throws IllegalArgumentException if the text is not the {@link Plan#check} of any plan
   */
  public TaskRepair check(String ofPlan) {
    if (!ofPlan.matches("[1-9a-f][0-9a-f]{0,15}")) {
      throw new IllegalArgumentException(
          "'%.60s' is not the check of a plan; copy it from the preview".formatted(ofPlan));
    }
    return new TaskRepair(action, entry, copy, reason, ofPlan, isForced, value);
  }

  /**
   * Returns the action.
   *
   * @throws IllegalStateException if this repair terminates, supplies or redelivers
   */
  public Action action() {
    if (action.isWayOut() || action == Repair.Action.REDELIVER) {
      throw new IllegalStateException(
          "the repair %s has no constant in Action; ask only other repairs for theirs"
              .formatted(action));
    }
    return Action.valueOf(action.name());
  }

  @API(status = API.Status.INTERNAL)
  public Repair.Action ledgerAction() {
    return action;
  }

  /** Returns the supplied result, or the message of the supplied failure. */
  public Bytes value() {
    return value;
  }

  /** Returns the entry. This and the following values are empty text unless they were set. */
  public String entry() {
    return entry;
  }

  public String copy() {
    return copy;
  }

  public String reason() {
    return reason;
  }

  public String check() {
    return check;
  }

  public boolean isForced() {
    return isForced;
  }

  /** Returns the ledger's form, with the text for its note. */
  @API(status = API.Status.INTERNAL)
  public Repair toLedger(String by) {
    return new Repair(
        action,
        CallName.parse(entry),
        copy,
        by,
        check.isEmpty() ? 0 : Long.parseUnsignedLong(check, 16),
        isForced,
        value);
  }
}
