package dev.mesh.task.schedule.service;

import dev.mesh.json.JsonValues;
import dev.mesh.memory.Consistency;
import dev.mesh.memory.Listing;
import dev.mesh.memory.Memory;
import dev.mesh.persistence.Stages;
import dev.mesh.task.Task;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TaskView;
import dev.mesh.task.Tasks;
import dev.mesh.task.schedule.rules.Changes;
import dev.mesh.task.schedule.rules.Definition;
import dev.mesh.task.schedule.rules.Event;
import dev.mesh.task.schedule.rules.Run;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads and deletes one shard's schedules of data format 4. There, a schedule is an entry in the
 * shared memory and a chain of tasks ("links"), each of which waits for one time. No peer runs
 * links any more, so the earliest open link names the first time that was not handled.
 */
public final class OldSchedules {
  public static final String NAMESPACE = "mesh-schedules";

  private static final Logger LOG = LoggerFactory.getLogger(OldSchedules.class);
  private static final String LINK_KIND = "schedule";
  private static final Pattern LINK_ID = Pattern.compile("schedule:([^:]+):(-?\\d+):(.+Z)");
  private static final int CALLS_AT_ONCE = 100;

  /** Queued comes twice, because a task may go back to the queue between two lists. */
  private static final List<TaskStatus> OPEN =
      List.of(TaskStatus.QUEUED, TaskStatus.AWARDED, TaskStatus.RUNNING, TaskStatus.QUEUED);

  /** The JSON of an entry. A replaced schedule has a new {@code chain}. */
  private record Stored(
      long chain,
      boolean started,
      String when,
      String zone,
      Definition.Missed missed,
      String overlap,
      Job job) {}

  private record Old(String name, long chain, Definition definition) {}

  /**
   * What a shard has to take over.
   *
   * @param links the ids of all open links, including those of removed and replaced schedules
   */
  record Found(List<Event.Adopted> schedules, Collection<String> links) {
    boolean isEmpty() {
      return schedules.isEmpty() && links.isEmpty();
    }
  }

  private final Environment peer;
  private final int shard;

  OldSchedules(Environment peer, int shard) {
    this.peer = peer;
    this.shard = shard;
  }

  /** Reads the memory last: that read fails if a peer without a majority has listed the tasks. */
  CompletionStage<Found> read() {
    return openTasks(LINK_KIND + ":", this::isOwnLink)
        .thenCompose(links ->
            entriesAfter("", new ArrayList<>())
                .thenCompose(entries -> inChunks(entries, old -> adoption(old, links)))
                .thenApply(schedules -> new Found(schedules, links)));
  }

  /** Deletes the old form. Call this only after the adoptions are stored. */
  CompletionStage<?> delete(Found found) {
    return inChunks(found.schedules(), it -> peer.oldMemory().delete(it.entry().name()))
        .thenCompose(deleted -> inChunks(List.copyOf(found.links()), this::cancel));
  }

  private CompletionStage<Boolean> cancel(String link) {
    return peer.tasks()
        .cancel(link)
        .thenApply(cancelled -> true)
        .exceptionallyCompose(failure ->
            Submitter.isUnknownTask(failure)
                ? CompletableFuture.completedStage(false)
                : CompletableFuture.failedStage(failure));
  }

  private boolean isOwnLink(TaskView task) {
    Matcher id = LINK_ID.matcher(task.id());
    return task.kind().equals(LINK_KIND)
        && id.matches()
        && ScheduleClient.shardOf(id.group(1)) == shard;
  }

  private CompletionStage<List<Old>> entriesAfter(String after, List<Old> found) {
    return peer.oldMemory()
        .list(new Listing.Query("", after, Memory.MAX_LIST, Consistency.LINEARIZABLE))
        .thenCompose(page -> {
          page.entries().stream()
              .filter(it -> ScheduleClient.shardOf(it.key()) == shard)
              .forEach(it -> parse(it).ifPresent(found::add));
          return page.more()
              ? entriesAfter(page.entries().get(page.entries().size() - 1).key(), found)
              : CompletableFuture.completedStage(found);
        });
  }

  /** Returns empty for a value that an application has stored under this namespace's name. */
  private static Optional<Old> parse(Listing.Keyed entry) {
    try {
      Stored it = JsonValues.read(entry.entry().value(), Stored.class);
      Definition definition =
          new Definition(
              it.when(),
              it.zone(),
              Objects.requireNonNull(it.missed()),
              it.overlap().equals("SKIP"),
              it.job().encode());
      definition.times(); // throws if the times are invalid, like the next line for the task
      it.job().task(Task.checkSchedule(entry.key()), Instant.now());
      return Optional.of(new Old(entry.key(), it.chain(), definition));
    } catch (RuntimeException e) {
      LOG.info("The value {}/{} is no schedule, and stays in the memory", NAMESPACE, entry.key());
      return Optional.empty();
    }
  }

  private CompletionStage<Event.Adopted> adoption(Old old, NavigableSet<String> links) {
    String chain = "%s:%s:%s:".formatted(LINK_KIND, old.name(), old.chain());
    Optional<Long> next =
        timesAfter(chain, links.subSet(chain, chain + Character.MAX_VALUE)).stream()
            .min(Comparator.naturalOrder());
    return openRun(old)
        .thenApply(open ->
            Changes.adopt(old.name(), old.definition(), next, open, peer.readClock().now()));
  }

  /** Returns the latest run whose task is open, if the schedule's overlap rule needs it. */
  private CompletionStage<Optional<Run>> openRun(Old old) {
    if (!old.definition().skipsOverlap()) {
      return CompletableFuture.completedStage(Optional.empty());
    }
    String prefix = old.name() + ":";
    return openTasks(prefix, task -> true)
        .thenApply(ids ->
            timesAfter(prefix, ids).stream()
                .max(Comparator.naturalOrder())
                .map(time -> new Run(time, "", Run.Outcome.SUBMITTED, "")));
  }

  /** Returns the times of those ids that consist of the prefix and a time. */
  private static List<Long> timesAfter(String prefix, Collection<String> ids) {
    return ids.stream().flatMap(id -> time(id.substring(prefix.length())).stream()).toList();
  }

  private static Optional<Long> time(String text) {
    try {
      return Optional.of(Instant.parse(text).toEpochMilli());
    } catch (DateTimeParseException e) {
      return Optional.empty();
    }
  }

  private CompletionStage<NavigableSet<String>> openTasks(
      String prefix, Predicate<TaskView> isWanted) {
    CompletionStage<NavigableSet<String>> ids = CompletableFuture.completedStage(new TreeSet<>());
    for (TaskStatus status : OPEN) {
      ids = ids.thenCompose(found -> list(status, prefix, prefix, isWanted, found));
    }
    return ids;
  }

  /** Begins with a page of one task, because a mesh usually has no task with the prefix. */
  private CompletionStage<NavigableSet<String>> list(
      TaskStatus status,
      String prefix,
      String after,
      Predicate<TaskView> isWanted,
      NavigableSet<String> found) {
    int limit = after.equals(prefix) ? 1 : Tasks.MAX_LIST;
    return peer.tasks()
        .list(new Tasks.Query(Optional.of(status), limit, Optional.of(after)))
        .thenCompose(page -> {
          List<TaskView> matching =
              page.stream()
                  .map(Submitter::current)
                  .takeWhile(task -> task.id().startsWith(prefix))
                  .toList();
          matching.stream().filter(isWanted).forEach(task -> found.add(task.id()));
          return page.isEmpty() || matching.size() < page.size()
              ? CompletableFuture.completedStage(found)
              : list(status, prefix, page.get(page.size() - 1).id(), isWanted, found);
        });
  }

  private static <T, R> CompletionStage<List<R>> inChunks(
      List<T> items, Function<T, CompletionStage<R>> call) {
    return Stages.inLots(items, CALLS_AT_ONCE, lot -> Stages.each(lot, call))
        .thenApply(lots -> lots.stream().flatMap(List::stream).toList());
  }
}
