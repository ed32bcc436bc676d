package dev.mesh.testkit.workflow;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.Repair;
import dev.mesh.protocols.tasks.data.RepairPlan;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.ContentCall;
import dev.mesh.protocols.tasks.messages.ListCall;
import dev.mesh.protocols.tasks.messages.ListKey;
import dev.mesh.protocols.tasks.messages.OperatorCall;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.task.KeyStatus;
import dev.mesh.task.Task;
import dev.mesh.task.TaskDetails;
import dev.mesh.task.TaskPage;
import dev.mesh.task.TaskSearch;
import dev.mesh.task.TaskView;
import dev.mesh.task.Tasks;
import dev.mesh.task.data.OutgoingSignal;
import dev.mesh.task.data.StreamItem;
import dev.mesh.task.data.TaskHistory;
import dev.mesh.task.data.TaskRepair;
import dev.mesh.task.ledger.ArgumentChecks;
import dev.mesh.task.ledger.ListCursor;
import dev.mesh.task.ledger.TaskViews;
import dev.mesh.task.usercode.Interceptors;
import dev.mesh.workflow.Door;
import dev.mesh.workflow.KindHandler;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/** The calls of {@link WorkflowKit#workflows}. Each has ended when it returns. */
record KitDoor(WorkflowKit kit, KitLedger ledger) implements Door {
  @Override
  public void handle(KindHandler<?, ?> handler) {
    kit.handle(handler.kind().name(), handler);
  }

  @Override
  public Interceptors interceptors() {
    return kit.interceptors();
  }

  @Override
  public CompletionStage<?> enqueue(Task task) {
    return now(() -> kit.submitIntercepted(task));
  }

  @Override
  public CompletionStage<Optional<Bytes>> payloadOf(String id) {
    return now(() -> {
      Answer.Found found = (Answer.Found) kit.call(number -> new Call.Get(number, id, 0, true));
      return Optional.of(found.task().record().content())
          .filter(TaskContent::hasPayload)
          .map(it -> ledger.unpack(it.payload()));
    });
  }

  @Override
  public CompletionStage<TaskView> await(String id, Duration wait) {
    return now(() -> kit.viewAfter(id, wait));
  }

  @Override
  public CompletionStage<TaskView> glance(String id) {
    return now(() -> kit.view(id));
  }

  @Override
  public CompletionStage<TaskView> awaitEnd(String id) {
    return now(() -> kit.viewAtEnd(id));
  }

  @Override
  public CompletionStage<Boolean> signal(OutgoingSignal signal) {
    return now(() -> !kit.send(signal).isRepeat());
  }

  @Override
  public CompletionStage<?> cancel(String id) {
    return now(() -> kit.cancel(id));
  }

  @Override
  public CompletionStage<TaskView> cancelIfOpen(String id) {
    return now(() -> kit.cancelIfOpen(id));
  }

  @Override
  public CompletionStage<KeyStatus> key(String name) {
    return now(() -> kit.key(name));
  }

  @Override
  public CompletionStage<Optional<Bytes>> request(OutgoingSignal request, Duration wait) {
    return now(() -> kit.poll(wait, ask(request), Optional::isPresent));
  }

  @Override
  public CompletionStage<Bytes> awaitReply(OutgoingSignal request) {
    return now(() -> kit.await(request.taskId(), ask(request), Optional::isPresent).orElseThrow());
  }

  /** Sends a request, and returns the way to look for its reply. */
  private Supplier<Optional<Bytes>> ask(OutgoingSignal request) {
    kit.call(kit.signalOf(request, Optional.empty()));
    return () -> replyTo(request.taskId(), request.name(), request.id().orElseThrow());
  }

  private Optional<Bytes> replyTo(String id, String name, String requestId) {
    return TaskViews.replyIn(
        kit.call(number -> new ContentCall.GetReply(number, id, name, requestId, 0)),
        id,
        name,
        requestId,
        ledger.compat());
  }

  @Override
  public CompletionStage<?> signalOrStart(Task task, OutgoingSignal signal) {
    return now(() -> {
      ArgumentChecks.obstacleToStart(task)
          .ifPresent(why -> {
            throw why;
          });
      return kit.call(kit.signalOf(signal, Optional.of(kit.contentOf(task))));
    });
  }

  @Override
  public CompletionStage<Tasks.StreamPage> stream(String id, long after, Duration wait) {
    return now(() -> kit.poll(wait, () -> page(id, after), it -> hasNews(it, after)));
  }

  @Override
  public CompletionStage<Tasks.StreamPage> awaitStream(String id, long after) {
    return now(() -> kit.await(id, () -> page(id, after), it -> hasNews(it, after)));
  }

  private static boolean hasNews(Tasks.StreamPage page, long after) {
    return page.last() != after || page.end().isPresent();
  }

  private Tasks.StreamPage page(String id, long after) {
    Answer.Streamed page =
        (Answer.Streamed) kit.call(number -> new ContentCall.ReadStream(number, id, after, 0));
    return new Tasks.StreamPage(
        page.events().stream().map(StreamItem::of).toList(),
        page.last(),
        page.hasGap(),
        page.end().map(TaskViews::status));
  }

  @Override
  public CompletionStage<TaskHistory> history(String id, int from) {
    return now(() -> {
      Answer.History page =
          (Answer.History) kit.call(number -> new OperatorCall.ReadHistory(number, id, from));
      return new TaskHistory(
          page.entries().stream().map(this::entryOf).toList(),
          Optional.of(from + page.entries().size()).filter(any -> page.isCut()));
    });
  }

  private TaskHistory.Entry entryOf(HistoryEntry step) {
    TaskView.Step shown = TaskViews.step(step);
    boolean isAlwaysSmall = !EntryKind.of(step.name()).mayBeLarge();
    return new TaskHistory.Entry(
        shown.name(),
        shown.time(),
        shown.peer(),
        isAlwaysSmall ? step.result() : ledger.unpack(step.result()));
  }

  @Override
  public CompletionStage<TaskRepair.Plan> planRepair(String id, TaskRepair repair) {
    return now(
        () -> TaskRepair.Plan.of(plan(id, ArgumentChecks.checked(repair, ledger.level())), false));
  }

  private RepairPlan plan(String id, Repair repair) {
    return ((Answer.Planned) kit.call(number -> new OperatorCall.PlanRepair(number, id, repair)))
        .plan();
  }

  @Override
  public CompletionStage<TaskRepair.Plan> repair(String id, TaskRepair repair) {
    return now(() -> {
      Repair it = ArgumentChecks.checked(repair, ledger.level());
      RepairPlan plan = plan(id, it);
      kit.call(number -> new OperatorCall.RepairTask(number, id, it.following(plan)));
      return TaskRepair.Plan.of(plan, true);
    });
  }

  @Override
  public CompletionStage<TaskPage> search(TaskSearch search) {
    return now(() -> {
      kit.runFor(Duration.ZERO);
      List<TaskDetails> found = list(search, ListCursor.filter(search, search.limit() + 1));
      if (found.size() <= search.limit()) {
        return new TaskPage(found, Optional.empty());
      }
      TaskDetails last = found.get(search.limit() - 1);
      ListKey next = new ListKey(last.times().submitted().toEpochMilli(), last.view().id());
      return new TaskPage(
          found.subList(0, search.limit()), Optional.of(ListCursor.write(next, search)));
    });
  }

  private List<TaskDetails> list(TaskSearch search, ListCall.Filter filter) {
    Answer answer =
        kit.call(
            number -> new ListCall.FindTasks(number, filter, search.tags(), search.hasState()));
    Answer.Listed part = Answer.Listed.merge(List.of((Answer.Listed) answer), filter);
    List<TaskDetails> found = new ArrayList<>();
    part.tasks()
        .forEach(it ->
            found.add(TaskViews.details(it, TaskViews.of(it, false), Optional.empty(), List.of())));
    part.cutAfter()
        .ifPresent(
            it -> found.addAll(list(search, filter.following(it, filter.limit() - found.size()))));
    return found;
  }

  @Override
  public Door forOtherThread() {
    throw new UnsupportedOperationException(
        "the kit has no threads, and so no outbox; test the outbox with Mesh.start");
  }

  @Override
  public void close() {}

  private static <T> CompletionStage<T> now(Supplier<T> call) {
    return CompletableFuture.supplyAsync(call, Runnable::run);
  }
}
