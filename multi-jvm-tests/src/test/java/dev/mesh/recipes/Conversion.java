package dev.mesh.recipes;

import dev.mesh.task.steps.Pending;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Workflows;
import java.util.HashMap;
import java.util.Map;

/** The recipe "Batch". */
class Conversion {
  interface Table {
    long[] ascendingIdsAfter(long id, int limit);

    void convert(long id);

    void markFailed(long id, String reason);
  }

  static final Kind<Long, Void> ALL = Kind.workflow("convert-all", Long.class, Void.class);
  static final Kind<Long, Void> ROW = Kind.job("convert-row", Long.class, Void.class).retries(3);

  static void register(Workflows workflows, Table table) {
    workflows.handleJob(
        ROW,
        (id, job) -> {
          table.convert(id);
          return null;
        });
    workflows.handle(
        ALL,
        (last, steps) -> {
          long[] ids = steps.step("page", long[].class, () -> table.ascendingIdsAfter(last, 50));
          Map<Long, Pending<Void>> rows = new HashMap<>();
          for (long id : ids) {
            rows.put(id, steps.withId(id).start("row", ROW.task(id)));
          }
          for (long id : ids) {
            try {
              rows.get(id).get();
            } catch (Exception e) { // after a cancel, the next step throws, too
              steps.withId(id).step("mark", () -> table.markFailed(id, e.getMessage()));
            }
          }
          return ids.length == 0 ? null : steps.continueAsNew(ids[ids.length - 1]);
        });
  }
}
