package dev.mesh.task.cache;

import dev.mesh.protocols.tasks.history.CachedPart;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.task.replay.flow.StartedCalls;
import dev.mesh.task.replay.host.HistoryPage;
import java.util.ArrayList;
import java.util.List;

/**
 * The entries that a worker has read of one history, in the ledger's order. Used by one thread at a
 * time.
 */
final class HistoryCopy {
  private final List<HistoryEntry> entries = new ArrayList<>(0);
  private long bytes;
  private boolean hasUndos;

  /** The token of the run that has told the ledger of this copy. */
  long token;

  int size() {
    return entries.size();
  }

  long bytes() {
    return bytes;
  }

  boolean mayHaveManyUndos() {
    return hasUndos && entries.size() > 2 * StartedCalls.MANY;
  }

  boolean isMeantBy(CachedPart part) {
    return part.token() == token && part.size() == entries.size();
  }

  /** Takes over the replaced entries of an award, and returns the rest of that award. */
  HistoryPage replace(CachedPart part, HistoryPage award) {
    int next = 1;
    for (int position : part.replaced()) {
      HistoryEntry entry = compact(award.entries().get(next++));
      bytes += History.bytesOf(entry) - History.bytesOf(entries.set(position, entry));
    }
    return new HistoryPage(award.entries().subList(next, award.entries().size()), award.isCut());
  }

  void append(HistoryPage page) {
    for (HistoryEntry entry : page.entries()) {
      entries.add(compact(entry));
      bytes += History.bytesOf(entry);
      hasUndos = hasUndos || entry.kind().isOfUndos();
    }
  }

  HistoryPage toPage(boolean isCut) {
    return new HistoryPage(List.copyOf(entries), isCut);
  }

  /** A value must not keep the message in the heap with which it has come. */
  private static HistoryEntry compact(HistoryEntry entry) {
    return new HistoryEntry(entry.name(), 0, entry.result().compact());
  }
}
