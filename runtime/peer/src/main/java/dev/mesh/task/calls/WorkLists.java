package dev.mesh.task.calls;

import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.ledger.TenantUse;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.KeyCall;
import dev.mesh.protocols.tasks.messages.ListCall;
import dev.mesh.protocols.tasks.messages.WorkerCall;
import dev.mesh.protocols.tasks.spec.Serial;
import dev.mesh.task.Task;
import dev.mesh.task.TaskGroup;
import dev.mesh.task.TaskView;
import dev.mesh.task.actor.LedgerClient;
import dev.mesh.task.json.Answers;
import dev.mesh.task.ledger.TaskViews;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Lists the task groups, claimed tasks, blocked keys and tenants of all ledgers. No list reads
 * waiting tasks.
 */
public final class WorkLists {
  /** The most groups in a page. */
  public static final int MAX_GROUPS = 1000;

  /** The most groups that one search for open groups reads. */
  private static final int MAX_SEARCHED = 10 * MAX_GROUPS;

  /** The most claimed tasks that one ledger lists. */
  private static final int MAX_HELD = 500;

  /**
   * Task groups in alphabetical order.
   *
   * @param after the name after which the next page begins; empty on the last page
   */
  public record GroupPage(List<TaskGroup> groups, Optional<String> after) {}

  /**
   * Claimed tasks, in the order of their ids.
   *
   * @param isCut whether the sessions may hold more tasks
   */
  public record Held(Map<String, List<TaskView>> bySession, boolean isCut) {}

  private final LedgerClient ledgers;

  WorkLists(LedgerClient ledgers) {
    this.ledgers = ledgers;
  }

  /**
   * Returns a page of the groups whose names begin with {@code prefix}.
   *
   * @param after the page begins after this name; empty to begin with the first
   * @throws dev.mesh.task.InvalidTaskException if no name can begin with one of the texts
   */
  public CompletionStage<GroupPage> groups(String prefix, String after, int limit) {
    Stream.of(prefix, after).filter(it -> !it.isEmpty()).forEach(Task::checkGroup);
    return ledgers
        .callAll(number -> new ListCall.ListGroups(number, prefix, after, limit + 1))
        .thenApply(answers -> merge(answers, limit));
  }

  /**
   * Returns a page of the groups that have open tasks, with the parameters of {@link #groups}. A
   * search reads at most 10,000 groups, so a page may be short or empty although it is not the
   * last.
   */
  public CompletionStage<GroupPage> openGroups(String prefix, String after, int limit) {
    return searchOpen(name -> groups(prefix, name, MAX_GROUPS), after, limit, MAX_SEARCHED);
  }

  /**
   * @param pageAfter reads the {@link #MAX_GROUPS} groups that follow a name
   */
  static CompletionStage<GroupPage> searchOpen(
      Function<String, CompletionStage<GroupPage>> pageAfter,
      String after,
      int limit,
      int mayRead) {
    return pageAfter
        .apply(after)
        .thenCompose(page -> {
          List<TaskGroup> open = page.groups().stream().filter(it -> it.open() > 0).toList();
          if (open.size() > limit) {
            return CompletableFuture.completedStage(
                new GroupPage(open.subList(0, limit), Optional.of(open.get(limit - 1).name())));
          } else if (open.size() == limit || page.after().isEmpty() || mayRead <= MAX_GROUPS) {
            return CompletableFuture.completedStage(new GroupPage(open, page.after()));
          }
          return searchOpen(
                  pageAfter, page.after().get(), limit - open.size(), mayRead - MAX_GROUPS)
              .thenApply(rest ->
                  new GroupPage(
                      Stream.concat(open.stream(), rest.groups().stream()).toList(), rest.after()));
        });
  }

  /** Adds up the first {@code limit + 1} groups of each ledger. */
  static GroupPage merge(List<Answer> answers, int limit) {
    SortedMap<String, TaskGroup> all = new TreeMap<>();
    for (Answer answer : answers) {
      ((Answer.Groups) answer)
          .groups()
          .forEach((name, part) -> all.merge(name, GroupCalls.named(name, part), GroupCalls::plus));
    }
    List<TaskGroup> first = all.values().stream().limit(limit).toList();
    return new GroupPage(
        first.stream().filter(it -> it.completed() > 0 || !it.isCompleted()).toList(),
        all.size() > limit ? Optional.of(first.get(limit - 1).name()) : Optional.empty());
  }

  /** Returns the tasks that programs outside the mesh hold under these sessions. */
  public CompletionStage<Held> heldUnder(Set<String> sessions) {
    return ledgers
        .callAll(number -> new WorkerCall.ListHeld(number, sessions, MAX_HELD))
        .thenApply(answers -> held(answers.stream().map(Answer.Listed.class::cast).toList()));
  }

  private static Held held(List<Answer.Listed> parts) {
    Map<String, List<TaskView>> bySession = new HashMap<>();
    for (Answer.Listed part : parts) {
      for (Answer.TaskView task : part.tasks()) {
        String session = task.record().award().flatMap(it -> it.worker().session()).orElseThrow();
        bySession.computeIfAbsent(session, any -> new ArrayList<>()).add(TaskViews.of(task, false));
      }
    }
    bySession.values().forEach(tasks -> tasks.sort(Comparator.comparing(TaskView::id)));
    return new Held(
        bySession, parts.stream().anyMatch(it -> it.isCut() || it.tasks().size() == MAX_HELD));
  }

  private CompletionStage<List<Answer.Backlogs>> backlogs(String prefix) {
    return !Behaviour.KEYS.isAt(ledgers.level())
        ? CompletableFuture.completedStage(List.of())
        : ledgers
            .callAll(number ->
                prefix.isEmpty()
                    ? new KeyCall.GetBacklogs(number)
                    : new KeyCall.GetBacklogsOf(number, prefix))
            .thenApply(all -> all.stream().map(Answer.Backlogs.class::cast).toList());
  }

  /**
   * Returns the first blocked keys, in alphabetical order. A prefix other than the empty one needs
   * {@link Behaviour#TEAM_BACKLOGS}.
   */
  public CompletionStage<Answers.BlockedKeys> blockedKeys(String prefix) {
    return backlogs(prefix)
        .thenApply(all ->
            new Answers.BlockedKeys(
                all.stream().mapToLong(Answer.Backlogs::blockedKeys).sum(),
                all.stream()
                    .flatMap(it -> it.blockers().stream())
                    .map(id -> new Answers.BlockedKey(Serial.keyOf(id).orElseThrow(), id))
                    .sorted(Comparator.comparing(Answers.BlockedKey::key))
                    .limit(Answer.Backlogs.MAX)
                    .toList()));
  }

  /**
   * Returns a page of a key's tasks, in the order in which they get the key.
   *
   * @param after the cursor of the previous page; 0 to begin with the head
   */
  public CompletionStage<Answers.KeyQueue> queue(String key, long after) {
    return new KeySpaceCalls(ledgers).queue(key, after);
  }

  /** Adds up the largest tenants of each ledger, with a prefix as in {@link #blockedKeys}. */
  public CompletionStage<Answers.Tenants> tenants(String prefix) {
    return backlogs(prefix)
        .thenApply(all -> {
          Map<List<String>, TenantUse> sums = new HashMap<>();
          all.forEach(part ->
              part.tenants()
                  .forEach(it ->
                      sums.merge(
                          List.of(it.kind(), it.tenant()),
                          it,
                          (sum, more) -> sum.plus(more.tasks(), more.bytes()))));
          return new Answers.Tenants(
              sums.values().stream()
                  .sorted(
                      Comparator.<TenantUse>comparingLong(it -> -it.tasks())
                          .thenComparing(TenantUse::tenant))
                  .limit(Answer.Backlogs.MAX)
                  .map(it -> new Answers.Tenant(it.tenant(), it.kind(), it.tasks(), it.bytes()))
                  .toList());
        });
  }

  /**
   * Returns a page of the tasks that have ended after a cursor.
   *
   * @param kinds empty for all kinds
   */
  public CompletionStage<Answers.Ends> ends(Optional<String> after, Set<String> kinds) {
    return new EndReads(ledgers, kinds).page(after);
  }

  /** Returns the tasks of each ledger that may not come to their ends; none below level 5. */
  public CompletionStage<List<Answer.AtRisk>> risks() {
    return Behaviour.HISTORY_RESERVE.isAt(ledgers.level())
        ? ledgers
            .callAll(ListCall.GetRisks::new)
            .thenApply(all -> all.stream().map(Answer.AtRisk.class::cast).toList())
        : CompletableFuture.completedStage(List.of());
  }
}
