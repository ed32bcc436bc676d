package dev.mesh.persistence.machine.journal;

import dev.mesh.persistence.machine.GroupStore;
import dev.mesh.persistence.machine.GroupView;
import dev.mesh.persistence.machine.journal.JournalAnswer.Status;
import dev.mesh.persistence.machine.journal.JournalQuery.EventsPage;
import dev.mesh.persistence.machine.journal.JournalQuery.IdsPage;
import dev.mesh.persistence.machine.journal.JournalQuery.SnapshotInfo;
import dev.mesh.persistence.machine.journal.JournalQuery.SnapshotsPage;
import dev.mesh.protocols.Bytes;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;

/**
 * Answers {@link JournalQuery}s from the stored state, each from one frozen view. Thread-safe.
 * Reads from disk.
 */
final class JournalQueries {
  private final GroupStore store;

  JournalQueries(GroupStore store) {
    this.store = store;
  }

  Bytes answer(Bytes encoded) {
    JournalQuery query = JournalQuery.decode(encoded);
    try (GroupView view = store.view()) {
      return switch (query) {
        case JournalQuery.State it -> state(view, it.persistenceId()).answer(Status.DONE).encode();
        case JournalQuery.Replay it -> replay(view, it).encode();
        case JournalQuery.Snapshots it -> snapshots(view, it).encode();
        case JournalQuery.SnapshotPart it -> {
          Bytes part = view.get(JournalKeys.part(it.persistenceId(), it.key(), it.part()));
          yield part == null ? Bytes.EMPTY : part;
        }
        case JournalQuery.PersistenceIds it -> ids(view, it).encode();
        case JournalQuery.Slices it ->
            new SlicesScan(view, it.after(), it.maxBytes(), it::matches)
                .page(JournalKeys::committed)
                .encode();
        case JournalQuery.Tagged it ->
            new SlicesScan(view, it.after(), it.maxBytes(), id -> true)
                .page(number -> JournalKeys.tagged(it.tag(), number))
                .encode();
      };
    }
  }

  private static ActorState state(GroupView view, String persistenceId) {
    Bytes stored = view.get(JournalKeys.actor(persistenceId));
    return ActorState.ofStored(stored);
  }

  private static EventsPage replay(GroupView view, JournalQuery.Replay query) {
    String id = query.persistenceId();
    ActorState actor = state(view, id);
    long first = Math.max(query.fromSeqNr(), actor.deletedTo + 1);
    long last = Math.min(query.toSeqNr(), actor.highestSeqNr);
    List<Bytes> rows = new ArrayList<>();
    if (first <= last) {
      int[] bytes = {0};
      view.scan(
          JournalKeys.event(id, first),
          JournalKeys.event(id, last + 1),
          (key, row) -> {
            long expected = first + rows.size();
            if (JournalKeys.seqNrOfEvent(key) != expected) {
              throw new IllegalStateException(
                  "event %s of '%s' is missing on this peer".formatted(expected, id));
            }
            bytes[0] += row.length();
            if (!rows.isEmpty() && bytes[0] > query.maxBytes()) {
              return false;
            }
            rows.add(row);
            return true;
          });
    }
    return new EventsPage(actor.deletedTo, actor.highestSeqNr, first, rows);
  }

  private static SnapshotsPage snapshots(GroupView view, JournalQuery.Snapshots query) {
    ArrayDeque<SnapshotInfo> newest = new ArrayDeque<>();
    long end = query.maxSeqNr() == Long.MAX_VALUE ? Long.MAX_VALUE : query.maxSeqNr() + 1;
    view.scan(
        JournalKeys.snapshotsFrom(query.persistenceId(), query.minSeqNr()),
        JournalKeys.snapshotsFrom(query.persistenceId(), end),
        (key, value) -> {
          SnapshotInfo info = info(key, StoredSnapshot.decode(value));
          if (query.matches(info.key().seqNr(), info.timestamp())) {
            newest.add(info);
          }
          if (newest.size() > query.limit()) {
            newest.removeFirst();
          }
          return true;
        });
    return new SnapshotsPage(List.copyOf(newest));
  }

  private static SnapshotInfo info(byte[] key, StoredSnapshot stored) {
    return new SnapshotInfo(JournalKeys.keyOfSnapshot(key), stored.timestamp(), stored.parts());
  }

  private static IdsPage ids(GroupView view, JournalQuery.PersistenceIds query) {
    List<String> ids = new ArrayList<>();
    view.scan(
        JournalKeys.after(JournalKeys.actor(query.after())),
        JournalKeys.actorsEnd(),
        (key, value) -> {
          if (ActorState.decode(value).highestSeqNr > 0) {
            ids.add(JournalKeys.idOfActor(key));
          }
          return ids.size() < query.limit();
        });
    return new IdsPage(ids);
  }
}
