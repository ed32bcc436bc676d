package dev.mesh.persistence.machine.tasks;

import dev.mesh.persistence.machine.GroupStore;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.Answer;
import dev.mesh.protocols.tasks.Answer.Reason;
import dev.mesh.protocols.tasks.Answer.TaskView;
import dev.mesh.protocols.tasks.Call;
import dev.mesh.protocols.tasks.Call.Phase;
import dev.mesh.protocols.tasks.ledger.EndedTasks;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;

/**
 * Reads the ended tasks of the ledger from memory and disk. Create and call it on the machine's
 * thread; the returned stages complete on any thread.
 */
public final class EndedReader {
  private final EndedTasks ended;
  private final GroupStore store;
  private final Executor reads;

  EndedReader(EndedTasks ended, GroupStore store, Executor reads) {
    this.ended = ended;
    this.store = store;
    this.reads = reads;
  }

  /**
   * Looks up one ended task and returns the answer to {@code call}.
   *
   * @param page the page of the task, see {@link EndedTasks#pageOf}
   */
  public CompletionStage<Answer> find(Call call, String id, int page) {
    Optional<Bytes> here = ended.recordsInMemory(page);
    return here.isPresent()
        ? CompletableFuture.completedStage(find(call, id, here))
        : CompletableFuture.supplyAsync(() -> find(call, id, fromDisk(page)), reads);
  }

  private static Answer find(Call call, String id, Optional<Bytes> records) {
    return records
        .flatMap(all -> EndedTasks.findLast(all, id))
        .<Answer>map(task -> new Answer.Found(call.number(), TaskView.of(task), true))
        .orElseGet(
            () ->
                new Answer.Refused(
                    call.number(), Reason.NOT_FOUND, "there is no task '" + id + "'"));
  }

  private Optional<Bytes> fromDisk(int page) {
    return Optional.ofNullable(store.get(TaskKeys.records(page)));
  }

  /**
   * Answers {@code call} by adding the matching ended tasks to the given open tasks.
   *
   * @param open the open tasks that match, in the order of their ids
   */
  public CompletionStage<Answer> complete(Call.ListTasks call, List<TaskView> open) {
    Optional<Phase> phase = call.filter().phase();
    if (phase.isPresent() && !phase.get().isEnd()) {
      return CompletableFuture.completedStage(Answer.Listed.of(call.number(), open));
    }
    Map<Integer, Optional<Bytes>> pages = new LinkedHashMap<>();
    ended.pages().forEach(page -> pages.put(page, ended.recordsInMemory(page)));
    EndedTasks.LatestRecords latest = ended.latestRecords();
    return CompletableFuture.supplyAsync(() -> complete(call, open, pages, latest), reads);
  }

  private Answer complete(
      Call.ListTasks call,
      List<TaskView> open,
      Map<Integer, Optional<Bytes>> pages,
      EndedTasks.LatestRecords latest) {
    TreeMap<String, TaskView> first = new TreeMap<>();
    pages.forEach(
        (page, here) -> {
          List<TaskRecord> tasks =
              here.or(() -> fromDisk(page)).map(EndedTasks::read).orElse(List.of());
          for (int i = 0; i < tasks.size(); i++) {
            if (latest.contains(tasks.get(i).id(), page, i)) {
              add(tasks.get(i), call.filter(), first);
            }
          }
        });
    open.forEach(task -> first.put(task.record().id(), task));
    return Answer.Listed.of(
        call.number(), first.values().stream().limit(call.filter().limit()).toList());
  }

  /**
   * Adds a task to {@code first} if it matches the filter. If {@code first} then exceeds the
   * filter's limit, removes the task with the highest id.
   */
  private static void add(
      TaskRecord task, Call.Filter filter, NavigableMap<String, TaskView> first) {
    TaskView view = TaskView.of(task).brief();
    if (filter.accepts(view)) {
      first.put(task.id(), view);
      if (first.size() > filter.limit()) {
        first.pollLastEntry();
      }
    }
  }
}
