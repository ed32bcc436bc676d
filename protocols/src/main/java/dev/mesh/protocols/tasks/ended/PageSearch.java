package dev.mesh.protocols.tasks.ended;

import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.messages.Answer.TaskView;
import dev.mesh.protocols.tasks.messages.Call.Phase;
import dev.mesh.protocols.tasks.messages.ListCall.Filter;
import dev.mesh.protocols.tasks.messages.ListKey;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Finds the first ended tasks of a list. Each page's summary gives the best place in the list that
 * one of its tasks can have. The pages are read in that order, until no page can improve the list.
 * Create a search on the ledger's thread; any one thread may run it.
 */
public final class PageSearch {
  private record Source(PageSummary summary, Page page) {}

  private record Bounded(ListKey bound, Page page) {}

  private final Filter filter;
  private final UnaryOperator<TaskRecord> shorten;
  private final List<Source> sources = new ArrayList<>();

  public PageSearch(EndedTasks ended, Filter filter, UnaryOperator<TaskRecord> shorten) {
    this.filter = filter;
    this.shorten = shorten;
    if (Stream.of(Phase.COMPLETED, Phase.CANCELLED, Phase.EXPIRED).anyMatch(filter::accepts)) {
      ended
          .keptPages()
          .forEach((page, it) -> sources.add(new Source(it.summary(), ended.page(page))));
    }
  }

  /** Returns whether there is no page to read. */
  public boolean isEmpty() {
    return sources.isEmpty();
  }

  /** Returns the first tasks of the list among {@code others} and the tasks on the pages. */
  public List<TaskView> addTo(List<TaskView> others) {
    Comparator<ListKey> order = filter.order();
    NavigableMap<ListKey, TaskView> first = new TreeMap<>(order);
    others.forEach(task -> first.put(ListKey.of(task.record()), task));
    PriorityQueue<Bounded> pages = new PriorityQueue<>(Comparator.comparing(Bounded::bound, order));
    for (Source it : sources) {
      if (it.summary().mayMatch(filter)) {
        bound(it.summary()).ifPresent(bound -> pages.add(new Bounded(bound, it.page())));
      }
    }
    while (!pages.isEmpty() && mayEnter(pages.peek().bound(), first)) {
      Predicate<String> mayEnter =
          id ->
              filter.byTime().isPresent()
                  ? id.startsWith(filter.idPrefix())
                  : mayEnterById(new ListKey(0, id), first);
      pages.remove().page().tasks(mayEnter).forEach(task -> add(task, first));
    }
    return List.copyOf(first.values());
  }

  private boolean mayEnterById(ListKey key, NavigableMap<ListKey, TaskView> first) {
    return filter.accepts(key) && mayEnter(key, first);
  }

  private boolean mayEnter(ListKey key, NavigableMap<ListKey, TaskView> first) {
    return first.size() < filter.limit() || first.comparator().compare(key, first.lastKey()) <= 0;
  }

  private void add(TaskRecord task, NavigableMap<ListKey, TaskView> first) {
    ListKey key = ListKey.of(task);
    if (mayEnter(key, first) && filter.accepts(TaskView.of(task))) {
      first.putIfAbsent(key, TaskView.of(shorten.apply(task).copy()));
      if (first.size() > filter.limit()) {
        first.pollLastEntry();
      }
    }
  }

  /** Returns a key that no task of the page precedes; empty if the list has none of its tasks. */
  private Optional<ListKey> bound(PageSummary page) {
    if (filter.byTime().isEmpty()) {
      return firstId(page, filter.lowestId()).map(id -> new ListKey(0, id));
    } else if (page.lastSubmitted() < filter.earliest()
        || page.firstSubmitted() > filter.latest()
        || (!filter.idPrefix().isEmpty() && firstId(page, filter.idPrefix()).isEmpty())) {
      return Optional.empty();
    }
    return Optional.of(
        filter.byTime().get().newestFirst()
            ? new ListKey(page.lastSubmitted() + 1, "")
            : new ListKey(page.firstSubmitted(), ""));
  }

  private Optional<String> firstId(PageSummary page, String lowest) {
    return IdPrefixes.boundAfter(page.ids(), lowest).filter(id -> !filter.isPastPrefix(id));
  }
}
