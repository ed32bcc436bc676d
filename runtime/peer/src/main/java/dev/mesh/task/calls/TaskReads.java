package dev.mesh.task.calls;

import dev.mesh.persistence.Stages;
import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.ContentCall;
import dev.mesh.protocols.tasks.messages.ListCall;
import dev.mesh.protocols.tasks.messages.ListKey;
import dev.mesh.protocols.tasks.messages.TaskCodec;
import dev.mesh.task.InvalidTaskException;
import dev.mesh.task.Task;
import dev.mesh.task.TaskDetails;
import dev.mesh.task.TaskPage;
import dev.mesh.task.TaskSearch;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TaskView;
import dev.mesh.task.Tasks;
import dev.mesh.task.Tasks.Query;
import dev.mesh.task.TasksException;
import dev.mesh.task.TasksException.Code;
import dev.mesh.task.actor.LedgerClient;
import dev.mesh.task.data.StreamItem;
import dev.mesh.task.ledger.LedgerRefusals;
import dev.mesh.task.ledger.ListCursor;
import dev.mesh.task.ledger.TaskViews;
import dev.mesh.task.service.AwaitedTasks;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Reads and lists tasks. The leaders of the ledgers answer. While this peer reaches no majority,
 * the nearest replicas answer instead; they may lag behind, so their tasks are marked as stale. A
 * handler or a step gets no stale answer: its read fails, and its wait goes on.
 */
final class TaskReads {
  private final LedgerClient ledgers;
  private final BiFunction<Integer, Bytes, CompletionStage<Bytes>> nearestReplica;

  TaskReads(
      LedgerClient ledgers, BiFunction<Integer, Bytes, CompletionStage<Bytes>> nearestReplica) {
    this.ledgers = ledgers;
    this.nearestReplica = nearestReplica;
  }

  /** Returns a task when it has ended, or after {@code wait}. */
  CompletionStage<TaskView> get(String id, Duration wait) {
    return find(
        id, wait, false, (found, isStale) -> marked(TaskViews.of(found.task(), true), isStale));
  }

  /** See {@link BriefReads#glance}. */
  CompletionStage<TaskView> glance(String id) {
    if (ledgers.readOnly().isPresent() || !Behaviour.BRIEF_ANSWERS.isAt(ledgers.level())) {
      return get(id, Duration.ZERO);
    }
    return ledgers.glance(Task.checkId(id)).thenApply(task -> TaskViews.of(task, true));
  }

  /** Returns a task like {@link #get}, with its payload and times. */
  CompletionStage<TaskDetails> describe(String id, Duration wait) {
    return find(
        id,
        wait,
        true,
        (found, isStale) -> {
          Answer.TaskView task = found.task();
          TaskView view = marked(TaskViews.of(task, true), isStale);
          return TaskViews.details(task, view, TaskViews.payload(task), found.awaitedBy());
        });
  }

  /**
   * @param convert gets the task, and whether it is stale
   */
  private <T> CompletionStage<T> find(
      String id, Duration wait, boolean withPayload, BiFunction<Answer.Found, Boolean, T> convert) {
    int ledger = ledgers.ledgerOf(Task.checkId(id));
    Function<Duration, CompletionStage<T>> fresh =
        rest ->
            ledgers
                .open(
                    ledger,
                    number -> new Call.Get(number, id, rest.toMillis(), withPayload),
                    Optional.of(rest.plus(LedgerClient.ANSWER_TIMEOUT)))
                .thenApply(it -> convert.apply((Answer.Found) LedgerRefusals.accepted(it), false));
    Optional<String> readOnly = ledgers.readOnly();
    if (readOnly.isEmpty()) {
      return fresh.apply(wait);
    }
    return AwaitedTasks.isCallOfRun()
        ? ledgers.awaitMajority(wait).thenCompose(fresh)
        : getStale(ledger, new Call.Get(0, id, 0, withPayload), readOnly.get())
            .thenApply(task -> convert.apply(task, true));
  }

  /** Reads a task from the nearest replica. A task that the replica lacks may still exist. */
  private CompletionStage<Answer.Found> getStale(int ledger, Call.Get call, String why) {
    return askReplica(ledger, call)
        .handle((answer, failure) -> {
          if (answer instanceof Answer.Refused it && it.reason() == Answer.Reason.GONE) {
            throw LedgerRefusals.exception(it);
          } else if (answer instanceof Answer.Found found) {
            return found;
          }
          throw new TasksException(
              Code.READ_ONLY,
              "%s; this peer has no copy of task '%s' either: ask another peer"
                  .formatted(why, call.id()));
        });
  }

  CompletionStage<Tasks.StreamPage> stream(String id, long after, Duration wait) {
    int ledger = ledgers.ledgerOf(Task.checkId(id));
    if (after < 0) {
      throw new InvalidTaskException(
          "%d is not the number of an event; give 0 for the beginning of the stream"
              .formatted(after));
    }
    return ledgers
        .needing(
            Behaviour.STREAMS,
            "streams",
            () ->
                ledgers.call(
                    ledger,
                    number -> new ContentCall.ReadStream(number, id, after, wait.toMillis()),
                    wait))
        .thenApply(Answer.Streamed.class::cast)
        .thenApply(page ->
            new Tasks.StreamPage(
                page.events().stream().map(StreamItem::of).toList(),
                page.last(),
                page.hasGap(),
                page.end().map(TaskViews::status)));
  }

  private static TaskView marked(TaskView view, boolean isStale) {
    return isStale ? view.asStale() : view;
  }

  CompletionStage<List<TaskView>> list(Query query) {
    ListCall.Filter filter =
        new ListCall.Filter(
            query.status().map(TaskViews::phase), query.limit(), query.after(), query.group());
    return list(filter, ListCall.ListTasks::new)
        .thenApply(found ->
            found.stream().map(TaskDetails::view).collect(Collectors.toCollection(ArrayList::new)));
  }

  /** Asks for one task more than the limit, which shows whether the list goes on. */
  CompletionStage<TaskPage> search(TaskSearch search) {
    return pageOf(search, list(search, ListCursor.filter(search, search.limit() + 1)));
  }

  CompletionStage<TaskPage> searchStuck(TaskSearch search) {
    if (search.isOrderedByTime()
        || search.group().isPresent()
        || search.hasState()
        || search.status().filter(it -> it != TaskStatus.FAILED).isPresent()) {
      throw new InvalidTaskException(
          "a list of stuck tasks takes only the start of the ids, a limit and a cursor; for other filters, list the failed tasks, which show whether they are stuck");
    }
    ListCall.Filter filter = ListCursor.filter(search, search.limit() + 1);
    return pageOf(
        search,
        Behaviour.ENDINGS.isAt(ledgers.level())
            ? list(filter, ListCall.ListStuck::new)
            : CompletableFuture.completedStage(List.of()));
  }

  private static CompletionStage<TaskPage> pageOf(
      TaskSearch search, CompletionStage<List<TaskDetails>> listed) {
    int limit = search.limit();
    return listed.thenApply(found -> {
      if (found.size() <= limit) {
        return new TaskPage(found, Optional.empty());
      }
      String next = ListCursor.write(key(found.get(limit - 1)), search);
      return new TaskPage(found.subList(0, limit), Optional.of(next));
    });
  }

  private CompletionStage<List<TaskDetails>> list(TaskSearch search, ListCall.Filter first) {
    return search.tags().isEmpty() && !search.hasState()
        ? list(first, ListCall.ListTasks::new)
        : ledgers.needing(
            Behaviour.TAGS,
            "lists by tags or with states",
            () ->
                list(
                    first,
                    (number, filter) ->
                        new ListCall.FindTasks(number, filter, search.tags(), search.hasState())));
  }

  private CompletionStage<List<TaskDetails>> list(
      ListCall.Filter first, BiFunction<Long, ListCall.Filter, Call> make) {
    return list(first, make, !AwaitedTasks.isCallOfRun(), new ArrayList<>());
  }

  /** Adds the next tasks to {@code found}. A long list takes several answers. */
  private CompletionStage<List<TaskDetails>> list(
      ListCall.Filter filter,
      BiFunction<Long, ListCall.Filter, Call> make,
      boolean mayBeStale,
      List<TaskDetails> found) {
    Optional<String> readOnly = ledgers.readOnly();
    boolean isStale = readOnly.isPresent();
    if (isStale && !mayBeStale) {
      return CompletableFuture.failedStage(LedgerClient.readOnlyRefusal(readOnly.get()));
    }
    return askAll(number -> make.apply(number, filter), readOnly)
        .thenApply(parts ->
            Answer.Listed.merge(parts.stream().map(Answer.Listed.class::cast).toList(), filter))
        .thenCompose(part -> {
          for (Answer.TaskView task : part.tasks()) {
            TaskView view = marked(TaskViews.of(task, false), isStale);
            found.add(TaskViews.details(task, view, Optional.empty(), List.of()));
          }
          int rest = filter.limit() - part.tasks().size();
          return part.isCut()
              ? list(filter.following(part.cutAfter().orElseThrow(), rest), make, mayBeStale, found)
              : CompletableFuture.completedStage(found);
        });
  }

  private static ListKey key(TaskDetails task) {
    return new ListKey(task.times().submitted().toEpochMilli(), task.view().id());
  }

  /** Sends a call that changes nothing to every ledger. Fails unless all of them answer. */
  private CompletionStage<List<Answer>> askAll(
      Function<Long, Call> make, Optional<String> readOnly) {
    if (readOnly.isEmpty()) {
      return ledgers.callAll(make);
    }
    return Stages.each(ledgers.all(), ledger -> askReplica(ledger, make.apply(0L)))
        .exceptionally(failure -> {
          throw new TasksException(
              Code.READ_ONLY,
              readOnly.get() + "; this peer has no copy of all tasks either: ask another peer");
        });
  }

  /** Asks the nearest replica of a ledger. Fails if none can be reached. */
  private CompletionStage<Answer> askReplica(int ledger, Call call) {
    BinaryWriter out = new BinaryWriter(64);
    TaskCodec.write(call, out);
    return nearestReplica
        .apply(ledger, out.done())
        .thenApply(answer -> TaskCodec.readAnswer(new BinaryReader(answer)));
  }
}
