package dev.mesh.persistence.replicated;

import com.typesafe.config.Config;
import dev.mesh.persistence.ReplicatedSettings;
import dev.mesh.persistence.Slices;
import dev.mesh.persistence.replicated.EventPages.Event;
import dev.mesh.protocols.GroupId;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.japi.Pair;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.query.EventEnvelope;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.javadsl.CurrentEventsByPersistenceIdQuery;
import org.apache.pekko.persistence.query.javadsl.CurrentEventsByTagQuery;
import org.apache.pekko.persistence.query.javadsl.CurrentPersistenceIdsQuery;
import org.apache.pekko.persistence.query.javadsl.EventsByPersistenceIdQuery;
import org.apache.pekko.persistence.query.javadsl.EventsByTagQuery;
import org.apache.pekko.persistence.query.typed.javadsl.CurrentEventsBySliceQuery;
import org.apache.pekko.persistence.query.typed.javadsl.EventTimestampQuery;
import org.apache.pekko.persistence.query.typed.javadsl.EventsBySliceQuery;
import org.apache.pekko.persistence.query.typed.javadsl.LoadEventQuery;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.stream.javadsl.Source;
import org.apiguardian.api.API;
import scala.Option;

/**
 * Pekko Persistence queries of the replicated journal.
 *
 * <pre>{@code
 * PersistenceQuery.get(system)
 *     .getReadJournalFor(ReplicatedReadJournal.class, ReplicatedReadJournal.IDENTIFIER)
 *     .eventsBySlices("Cart", 0, 1023, Offset.noOffset())
 *     .runForeach(envelope -> System.out.println(envelope.event()), system);
 * }</pre>
 *
 * <p>Any replica can answer; the replica on this peer is preferred. Thread-safe.
 *
 * <ul>
 *   <li><b>Current</b> queries return all events acknowledged before the stream was run, and then
 *       end. They ask the group's leader once for its latest index.
 *   <li><b>Live</b> queries do not end. They look for more events at least every {@code
 *       refresh-interval}.
 * </ul>
 *
 * An envelope's timestamp is the mesh time of the write, in milliseconds; it plays no part in order
 * or offsets. Deleted events are left out. If no replica answers, the stream fails with {@link
 * dev.mesh.persistence.ReplicatedLogException}; run it again from the last offset, as projections
 * do.
 */
@SuppressWarnings("deprecation") // keeps the earlier name working
@API(status = API.Status.STABLE)
public final class ReplicatedReadJournal
    implements dev.mesh.persistence.replicated.query.ReplicatedReadJournal,
        EventsByPersistenceIdQuery,
        CurrentEventsByPersistenceIdQuery,
        CurrentPersistenceIdsQuery,
        EventsBySliceQuery,
        CurrentEventsBySliceQuery,
        EventsByTagQuery,
        CurrentEventsByTagQuery,
        EventTimestampQuery,
        LoadEventQuery {
  /** The plugin's id. */
  public static final String IDENTIFIER = "mesh.persistence.replicated.query";

  private static final int IDS_PER_PAGE = 1000;

  private final EventPages pages;
  private final EventStreams streams;
  private final MergedEvents merged;
  private final int idsPerPage;

  ReplicatedReadJournal(ActorSystem system, Config config) {
    this(system, ReplicatedSettings.refreshInterval(config), EventPages.PAGE_BYTES, IDS_PER_PAGE);
  }

  ReplicatedReadJournal(
      ActorSystem system, Duration refreshInterval, int pageBytes, int idsPerPage) {
    this.pages = new EventPages(system, pageBytes);
    this.streams = new EventStreams(system, refreshInterval);
    this.merged = new MergedEvents(pages, streams);
    this.idsPerPage = idsPerPage;
  }

  /**
   * Returns the present and future events of one persistent actor, up to {@code toSequenceNr}.
   * Offsets are sequence numbers.
   */
  @Override
  public Source<EventEnvelope, NotUsed> eventsByPersistenceId(
      String persistenceId, long fromSequenceNr, long toSequenceNr) {
    return streams
        .live(
            before(fromSequenceNr),
            toSequenceNr,
            after -> pages.readActor(persistenceId, after, toSequenceNr, 0))
        .map(ReplicatedReadJournal::envelope);
  }

  @Override
  public Source<EventEnvelope, NotUsed> currentEventsByPersistenceId(
      String persistenceId, long fromSequenceNr, long toSequenceNr) {
    GroupId group = pages.groupOf(persistenceId);
    return pages
        .atReadIndex(
            group,
            index ->
                streams.current(
                    before(fromSequenceNr),
                    toSequenceNr,
                    after -> pages.readActor(persistenceId, after, toSequenceNr, index)))
        .map(ReplicatedReadJournal::envelope);
  }

  private static long before(long fromSequenceNr) {
    return Math.max(fromSequenceNr, 1) - 1;
  }

  private static EventEnvelope envelope(Event found) {
    return envelope(Offset.sequence(found.position()), found.event());
  }

  private static EventEnvelope envelope(Offset offset, PersistentRepr event) {
    return new EventEnvelope(
        offset,
        event.persistenceId(),
        event.sequenceNr(),
        event.payload(),
        event.timestamp(),
        event.metadata());
  }

  /** Returns the persistence ids that have ever had an event, in no particular order. */
  @Override
  public Source<String, NotUsed> currentPersistenceIds() {
    return Source.from(pages.groupsOf(0, Slices.COUNT - 1))
        .flatMapConcat(group -> pages.atReadIndex(group, index -> ids(group, index)));
  }

  private Source<String, NotUsed> ids(GroupId group, long index) {
    return Source.unfoldAsync(
            "",
            after ->
                pages
                    .readIds(group, after, idsPerPage, index)
                    .thenApply(ids ->
                        ids.isEmpty()
                            ? Optional.<Pair<String, List<String>>>empty()
                            : Optional.of(Pair.create(ids.get(ids.size() - 1), ids))))
        .mapConcat(ids -> ids)
        .filter(id -> !id.startsWith(InternalJournal.ID_PREFIX));
  }

  /**
   * Returns the present and future events of an entity type and a range of slices. The events of
   * one group come in commit order. All events of an actor are in one group. Offsets are {@link
   * SliceOffset}s.
   *
   * @throws IllegalArgumentException if the offset is from another journal or the range is invalid
   */
  @Override
  public <E>
      Source<org.apache.pekko.persistence.query.typed.EventEnvelope<E>, NotUsed> eventsBySlices(
          String entityType, int minSlice, int maxSlice, Offset offset) {
    return merged
        .live(new Selection.BySlices(entityType, minSlice, maxSlice), offset)
        .map(found -> typedEnvelope(found.offset(), found.event()));
  }

  @Override
  public <E>
      Source<org.apache.pekko.persistence.query.typed.EventEnvelope<E>, NotUsed>
          currentEventsBySlices(String entityType, int minSlice, int maxSlice, Offset offset) {
    return merged
        .current(new Selection.BySlices(entityType, minSlice, maxSlice), offset)
        .map(found -> typedEnvelope(found.offset(), found.event()));
  }

  /**
   * Returns the present and future events with a tag. Order and offsets are those of {@link
   * #eventsBySlices}.
   *
   * @throws IllegalArgumentException if the offset is from another journal or the tag is too long
   */
  @Override
  public Source<EventEnvelope, NotUsed> eventsByTag(String tag, Offset offset) {
    return merged
        .live(new Selection.ByTag(tag), offset)
        .map(found -> envelope(found.offset(), found.event()));
  }

  @Override
  public Source<EventEnvelope, NotUsed> currentEventsByTag(String tag, Offset offset) {
    return merged
        .current(new Selection.ByTag(tag), offset)
        .map(found -> envelope(found.offset(), found.event()));
  }

  /**
   * Returns when an event was written. Returns nothing if there is no such event, or if a release
   * that stored no timestamps has written the event.
   */
  @Override
  public CompletionStage<Optional<Instant>> timestampOf(String persistenceId, long sequenceNr) {
    return pages.deliver(
        pages
            .readEvent(persistenceId, sequenceNr)
            .thenApply(found ->
                found
                    .map(PersistentRepr::timestamp)
                    .filter(millis -> millis > 0)
                    .map(Instant::ofEpochMilli)));
  }

  /**
   * Returns one event. Its offset is its sequence number, as in {@link #eventsByPersistenceId}. The
   * stage fails with {@link NoSuchElementException} if there is no such event.
   */
  @Override
  public <E>
      CompletionStage<org.apache.pekko.persistence.query.typed.EventEnvelope<E>> loadEnvelope(
          String persistenceId, long sequenceNr) {
    return pages.deliver(
        pages
            .readEvent(persistenceId, sequenceNr)
            .thenApply(found -> found.orElseThrow(() -> missing(persistenceId, sequenceNr)))
            .thenApply(event -> typedEnvelope(Offset.sequence(sequenceNr), event)));
  }

  private static NoSuchElementException missing(String persistenceId, long sequenceNr) {
    return new NoSuchElementException(
        "'%s' has no event %d; it was deleted or never written"
            .formatted(persistenceId, sequenceNr));
  }

  @SuppressWarnings("unchecked") // the caller knows the event type of the entity type
  private static <E> org.apache.pekko.persistence.query.typed.EventEnvelope<E> typedEnvelope(
      Offset offset, PersistentRepr event) {
    return new org.apache.pekko.persistence.query.typed.EventEnvelope<>(
        offset,
        event.persistenceId(),
        event.sequenceNr(),
        Option.apply((E) event.payload()),
        event.timestamp(),
        event.metadata(),
        PersistenceId.extractEntityType(event.persistenceId()),
        Slices.sliceOf(event.persistenceId()));
  }

  @Override
  public int sliceForPersistenceId(String persistenceId) {
    return Slices.sliceOf(persistenceId);
  }

  /**
   * Returns equal ranges of slices. If the number of ranges is a multiple of the number of groups,
   * each range is read from one group only.
   *
   * @param numberOfRanges must divide 1024
   */
  @Override
  public List<Pair<Integer, Integer>> sliceRanges(int numberOfRanges) {
    return Slices.ranges(numberOfRanges);
  }
}
