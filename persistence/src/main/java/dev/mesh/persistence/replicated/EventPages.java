package dev.mesh.persistence.replicated;

import dev.mesh.persistence.Slices;
import dev.mesh.persistence.machine.journal.JournalQuery;
import dev.mesh.persistence.machine.journal.JournalQuery.CommittedEvent;
import dev.mesh.persistence.machine.journal.JournalQuery.EventsPage;
import dev.mesh.persistence.machine.journal.JournalQuery.IdsPage;
import dev.mesh.persistence.machine.journal.JournalQuery.SlicesPage;
import dev.mesh.persistence.machine.journal.StateNames;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.LongFunction;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;
import org.apache.pekko.stream.javadsl.Source;

/**
 * Reads the events of the replicated journal page by page, without fencing the actors that write
 * them. Each read takes a log index, {@code atLeast}, and any replica that has applied this index
 * can answer. So a page may show an older state than the previous page did. Thread-safe.
 */
final class EventPages {
  /** The size of a page, except in tests. */
  static final int PAGE_BYTES = 192 * 1024;

  private final JournalClient client;
  private final Serialization serialization;
  private final Executor executor;
  private final int pageBytes;

  /**
   * Creates a reader.
   *
   * @param pageBytes the size of a page; a larger event is returned alone in one page
   */
  EventPages(ActorSystem system, int pageBytes) {
    this.client = new JournalClient(system);
    this.serialization = SerializationExtension.get(system);
    this.executor = system.dispatcher();
    this.pageBytes = pageBytes;
  }

  /**
   * An event with its position: its sequence number, or its commit number in a query by slices or
   * tag.
   */
  record Event(long position, PersistentRepr event) {}

  /**
   * Events in the order of their positions.
   *
   * @param through all requested events up to this position are in this page or an earlier one
   * @param last the position of the replica's last event
   */
  record Page(List<Event> events, long through, long last) {}

  /**
   * Creates the stream of a current query.
   *
   * @param upTo gets a log index that covers all events acknowledged before the stream was run
   */
  <T> Source<T, NotUsed> atReadIndex(GroupId group, LongFunction<Source<T, NotUsed>> upTo) {
    return Source.lazyCompletionStageSource(() -> client.readIndex(group).thenApply(upTo::apply))
        .mapMaterializedValue(value -> NotUsed.notUsed());
  }

  /**
   * Returns the stage for an application. It completes on Pekko's default dispatcher, also when it
   * fails, so that the application's callbacks cannot hold up a replica's thread.
   */
  <T> CompletionStage<T> deliver(CompletionStage<T> call) {
    return call.whenCompleteAsync((value, failure) -> {}, executor);
  }

  GroupId groupOf(String persistenceId) {
    return Slices.groupOf(persistenceId, client.groups());
  }

  /** Returns the groups that hold a range of slices. */
  List<GroupId> groupsOf(int minSlice, int maxSlice) {
    return Slices.groupsOf(minSlice, maxSlice, client.groups());
  }

  /** Reads the events of one persistent actor with sequence numbers in {@code (after, to]}. */
  CompletionStage<Page> readActor(String id, long after, long to, long atLeast) {
    JournalQuery query = new JournalQuery.Replay(id, after + 1, to, pageBytes);
    return client
        .query(groupOf(id), atLeast, query)
        .thenApplyAsync(bytes -> read(EventsPage.decode(bytes), after), executor);
  }

  private Page read(EventsPage page, long after) {
    List<Event> events = new ArrayList<>();
    long seqNr = page.firstSeqNr();
    for (Bytes row : page.rows()) {
      add(seqNr++, row, events);
    }
    long through = page.rows().isEmpty() ? Math.max(after, page.deletedTo()) : seqNr - 1;
    return new Page(events, through, page.highestSeqNr());
  }

  /** Reads the revision of a durable state that is stored now, by a linearizable read. */
  CompletionStage<Page> readState(String id) {
    return readLatest(
        id, new JournalQuery.Replay(StateNames.stored(id), 1, Long.MAX_VALUE, pageBytes));
  }

  /** Reads one event by a linearizable read. Returns nothing if there is no such event. */
  CompletionStage<Optional<PersistentRepr>> readEvent(String id, long seqNr) {
    return readLatest(id, new JournalQuery.Replay(id, seqNr, seqNr, pageBytes))
        .thenApply(page -> page.events().stream().findFirst().map(Event::event));
  }

  private CompletionStage<Page> readLatest(String id, JournalQuery.Replay query) {
    return client
        .readLatest(id, query)
        .thenApplyAsync(bytes -> read(EventsPage.decode(bytes), 0), executor);
  }

  /** Reads the selected events of a group whose commit numbers are greater than {@code after}. */
  CompletionStage<Page> readSelected(GroupId group, Selection selection, long after, long atLeast) {
    JournalQuery query = selection.toQuery(after, pageBytes);
    return client
        .query(group, atLeast, query)
        .thenApplyAsync(bytes -> read(SlicesPage.decode(bytes), group, after), executor);
  }

  private Page read(SlicesPage page, GroupId group, long after) {
    if (page.restoredTo().isPresent()) {
      throw new IllegalStateException(
          "the offset %1$d:%2$d is newer than the backup from which the mesh was restored, or was lost in 'mesh forget'; reset the projection, or change that part of its offset to %1$d:%3$d to keep what it has made of the lost events"
              .formatted(group.value(), after, page.restoredTo().get()));
    }
    List<Event> events = new ArrayList<>();
    for (CommittedEvent event : page.events()) {
      add(event.number(), event.row(), events);
    }
    return new Page(events, page.through(), page.last());
  }

  private void add(long position, Bytes row, List<Event> events) {
    if (!EventRow.isPlaceholder(row)) {
      byte[] bytes = EventRow.event(row);
      events.add(new Event(position, serialization.deserialize(bytes, PersistentRepr.class).get()));
    }
  }

  /**
   * Lists the persistence ids that have ever had an event, sorted, starting after the id {@code
   * after}. An empty list means that there are no more ids.
   */
  CompletionStage<List<String>> readIds(GroupId group, String after, int limit, long atLeast) {
    return client
        .query(group, atLeast, new JournalQuery.PersistenceIds(after, limit))
        .thenApply(page -> IdsPage.decode(page).ids());
  }
}
