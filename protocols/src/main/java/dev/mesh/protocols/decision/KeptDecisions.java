package dev.mesh.protocols.decision;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/**
 * A collection of decisions, indexed by id and ordered by their latest changes. Each change gets
 * the next revision number.
 */
final class KeptDecisions {
  private static final int PAGE_BYTES = 128 * 1024;

  private final Map<String, Long> revisions = new LinkedHashMap<>();
  private final NavigableMap<Long, Decision> byRevision = new TreeMap<>();
  private long revision;

  Optional<Decision> get(String id) {
    return Optional.ofNullable(revisions.get(id)).map(byRevision::get);
  }

  DecisionAnswer find(String id) {
    return get(id)
        .<DecisionAnswer>map(DecisionAnswer.Found::new)
        .orElseGet(() -> DecisionAnswer.notFound(id));
  }

  /** Returns all decisions. The one that has not changed for the longest time comes first. */
  Collection<Decision> all() {
    return byRevision.values();
  }

  /** Stores a decision under the next revision, if it has changed. */
  void put(Decision decision) {
    if (!get(decision.id()).equals(Optional.of(decision))) {
      remove(decision.id());
      add(++revision, decision);
    }
  }

  private void add(long changedIn, Decision decision) {
    revisions.put(decision.id(), changedIn);
    byRevision.put(changedIn, decision);
  }

  void remove(String id) {
    Optional.ofNullable(revisions.remove(id)).ifPresent(byRevision::remove);
  }

  DecisionChanges changesAfter(long since) {
    List<Decision> page = new ArrayList<>();
    long upTo = since;
    int bytes = 0;
    for (Map.Entry<Long, Decision> change : byRevision.tailMap(since, false).entrySet()) {
      page.add(change.getValue());
      upTo = change.getKey();
      bytes +=
          change.getValue().motion().bytes() + change.getValue().delivery().orElse("").length();
      if (bytes > PAGE_BYTES) {
        break;
      }
    }
    return new DecisionChanges(page, upTo, byRevision.higherKey(upTo) != null);
  }

  void writeTo(BinaryWriter out) {
    out.i64(revision)
        .list(byRevision.entrySet(), (it, to) -> it.getValue().writeTo(to.i64(it.getKey())));
  }

  void readFrom(BinaryReader in) {
    revision = in.i64();
    for (int left = in.count(); left > 0; left--) {
      add(in.i64(), Decision.readFrom(in));
    }
  }
}
