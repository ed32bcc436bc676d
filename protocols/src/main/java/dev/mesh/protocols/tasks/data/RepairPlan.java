package dev.mesh.protocols.tasks.data;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import java.util.List;

/**
 * What a {@link Repair} does.
 *
 * @param task the task that goes on or is deleted: the copy, or else the repaired one
 * @param again the steps, children, timers and taken signals that the handler goes through again,
 *     oldest first
 * @param cancels the open children that are cancelled, because their calls are made again
 * @param unlisted how many more than {@value #MAX_LISTED} the lists of names would have
 * @param stopsRun whether a worker runs the task now and loses it
 * @param check identifies this plan for this task; never 0
 * @param warnings what stays wrong after the repair; none below level 3
 * @param skips the calls whose undos never run, so that their effects stay; none below level 4
 */
public record RepairPlan(
    String task,
    List<String> again,
    List<String> cancels,
    int unlisted,
    boolean stopsRun,
    long check,
    List<String> warnings,
    List<String> skips) {
  public static final int MAX_LISTED = 500;

  // The flags of the binary form.
  private static final int STOPS_RUN = 1;
  private static final int WARNS = 2;
  private static final int SKIPS = 4;

  public void writeTo(BinaryWriter out) {
    out.text(task).texts(again).texts(cancels).i32(unlisted);
    out.u8(
            (stopsRun ? STOPS_RUN : 0)
                | (warnings.isEmpty() ? 0 : WARNS)
                | (skips.isEmpty() ? 0 : SKIPS))
        .i64(check);
    if (!warnings.isEmpty()) {
      out.texts(warnings);
    }
    if (!skips.isEmpty()) {
      out.texts(skips);
    }
  }

  public static RepairPlan readFrom(BinaryReader in) {
    String task = in.text();
    List<String> again = in.texts();
    List<String> cancels = in.texts();
    int unlisted = in.i32();
    int flags = in.u8();
    long check = in.i64();
    List<String> warnings = (flags & WARNS) == 0 ? List.of() : in.texts();
    List<String> skips = (flags & SKIPS) == 0 ? List.of() : in.texts();
    return new RepairPlan(
        task, again, cancels, unlisted, (flags & STOPS_RUN) != 0, check, warnings, skips);
  }
}
