package dev.mesh.protocols.tasks.books;

import dev.mesh.protocols.tasks.ended.DeletedIds;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.RetentionRisk;
import dev.mesh.protocols.tasks.ledger.Risk;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.stream.Stream;

/**
 * The leader's part for tasks that are deleted before a named retention: it forgets their {@link
 * DeletedIds} when that retention is over, and finds the kinds that need an alert.
 */
record EarlyDeletions(Books books) {

  /** A kind is crowded if it would lose tasks in this share of the space. */
  private static final double NEARLY_FULL = 0.8;

  /** A deletion is reported for so long, so that one in the night is still seen. */
  private static final long REPORTED_MILLIS = 24 * 60 * 60 * 1_000L;

  /**
   * Forgets one lot of ids whose time is over or, beyond the space, of the kind whose ids take
   * most. Returns false if there is nothing to forget.
   */
  boolean forgetIds(long spaceBytes) {
    Map<String, DeletedIds.Tally> all = books.state().ended().deletedIds().byKind();
    for (Map.Entry<String, DeletedIds.Tally> it : all.entrySet()) {
      long overAt =
          books.clock().steady() - books.state().kept().retentions().namedMillisOf(it.getKey());
      if (it.getValue().firstEnd() <= overAt) {
        forget(it.getKey(), overAt);
        return true;
      }
    }
    boolean isFull = all.values().stream().mapToLong(DeletedIds.Tally::bytes).sum() > spaceBytes;
    if (isFull) {
      forget(
          Collections.max(all.keySet(), Comparator.comparingLong(it -> all.get(it).bytes())),
          Long.MAX_VALUE);
    }
    return isFull;
  }

  private void forget(String kind, long upTo) {
    Drafts.Draft draft = books.drafts().latest(books.state().bounds().backgroundBytes());
    draft.entry.add(new Change.ForgetIds(kind, upTo));
    draft.then(verdict -> {});
  }

  /** Returns the first kinds at risk, if failed and archived tasks have these spaces. */
  List<RetentionRisk> risks(long failedBytes, long archiveBytes) {
    TeamSpace teams = new TeamSpace(books.state(), books.ledger().count(), NEARLY_FULL);
    Map<String, RetentionRisk> all = new TreeMap<>();
    Stream.concat(
            crowded(teams.excessOfFailed(failedBytes), teams::shortageOfFailed),
            crowded(teams.excessOfArchived(archiveBytes), teams::shortageOfArchived))
        .forEach(it -> all.put(it, new RetentionRisk(it, true, 0, false)));
    long since = books.clock().steady() - REPORTED_MILLIS;
    books
        .state()
        .ended()
        .deletedIds()
        .byKind()
        .forEach((kind, it) -> {
          boolean hasLostIds = it.forgottenAt() > since;
          if ((it.deletedAt() > since && it.ids() > 0) || hasLostIds) {
            all.merge(
                kind, new RetentionRisk(kind, false, it.ids(), hasLostIds), RetentionRisk::plus);
          }
        });
    return all.values().stream().limit(Risk.MAX_LISTED).toList();
  }

  private static Stream<String> crowded(
      Map<String, Long> excess, BiFunction<String, Long, Shortage> shortage) {
    return excess.entrySet().stream()
        .flatMap(it ->
            shortage.apply(it.getKey(), it.getValue()).firstNamedLoser(it.getValue()).stream());
  }
}
