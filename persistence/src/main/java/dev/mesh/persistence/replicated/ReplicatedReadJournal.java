package dev.mesh.persistence.replicated;

import com.typesafe.config.Config;
import dev.mesh.persistence.ReplicatedSettings;
import dev.mesh.persistence.Slices;
import dev.mesh.persistence.replicated.EventPages.Event;
import dev.mesh.persistence.replicated.EventPages.Selection;
import dev.mesh.protocols.GroupId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.japi.Pair;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.query.EventEnvelope;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.javadsl.CurrentEventsByPersistenceIdQuery;
import org.apache.pekko.persistence.query.javadsl.CurrentPersistenceIdsQuery;
import org.apache.pekko.persistence.query.javadsl.EventsByPersistenceIdQuery;
import org.apache.pekko.persistence.query.typed.javadsl.CurrentEventsBySliceQuery;
import org.apache.pekko.persistence.query.typed.javadsl.EventsBySliceQuery;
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
 * Deleted events are left out. If no replica answers, the stream fails with {@link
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
        CurrentEventsBySliceQuery {
  /** The plugin's id. */
  public static final String IDENTIFIER = "mesh.persistence.replicated.query";

  private static final int PAGE_BYTES = 192 * 1024;
  private static final int IDS_PER_PAGE = 1000;

  private final EventPages pages;
  private final EventStreams streams;
  private final int idsPerPage;

  ReplicatedReadJournal(ActorSystem system, Config config) {
    this(system, ReplicatedSettings.refreshInterval(config), PAGE_BYTES, IDS_PER_PAGE);
  }

  ReplicatedReadJournal(
      ActorSystem system, Duration refreshInterval, int pageBytes, int idsPerPage) {
    this.pages = new EventPages(system, pageBytes);
    this.streams = new EventStreams(system, refreshInterval);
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
    return current(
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
    PersistentRepr event = found.event();
    return new EventEnvelope(
        Offset.sequence(event.sequenceNr()),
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
        .flatMapConcat(group -> current(group, index -> ids(group, index)));
  }

  private Source<String, NotUsed> ids(GroupId group, long index) {
    return Source.unfoldAsync(
            "",
            after ->
                pages
                    .readIds(group, after, idsPerPage, index)
                    .thenApply(
                        ids ->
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
    SliceOffset start = SliceOffset.of(offset);
    Selection selection = selection(entityType, minSlice, maxSlice);
    return merged(
        start,
        selection,
        group ->
            streams.live(
                start.of(group),
                Long.MAX_VALUE,
                after -> pages.readSlices(group, selection, after, 0)));
  }

  @Override
  public <E>
      Source<org.apache.pekko.persistence.query.typed.EventEnvelope<E>, NotUsed>
          currentEventsBySlices(String entityType, int minSlice, int maxSlice, Offset offset) {
    SliceOffset start = SliceOffset.of(offset);
    Selection selection = selection(entityType, minSlice, maxSlice);
    return merged(
        start,
        selection,
        group ->
            current(
                group,
                index ->
                    streams.current(
                        start.of(group),
                        Long.MAX_VALUE,
                        after -> pages.readSlices(group, selection, after, index))));
  }

  private static Selection selection(String entityType, int minSlice, int maxSlice) {
    if (minSlice < 0 || minSlice > maxSlice || maxSlice >= Slices.COUNT) {
      throw new IllegalArgumentException(
          "slices %d to %d are not a range within 0 to %d"
              .formatted(minSlice, maxSlice, Slices.COUNT - 1));
    }
    return new Selection(entityType, minSlice, maxSlice);
  }

  private record OfGroup(GroupId group, Event event) {}

  private <E> Source<org.apache.pekko.persistence.query.typed.EventEnvelope<E>, NotUsed> merged(
      SliceOffset start,
      Selection selection,
      java.util.function.Function<GroupId, Source<Event, NotUsed>> eventsOf) {
    Source<OfGroup, NotUsed> all = Source.empty();
    for (GroupId group : pages.groupsOf(selection.minSlice(), selection.maxSlice())) {
      all = all.merge(eventsOf.apply(group).map(event -> new OfGroup(group, event)));
    }
    return all.statefulMap(
        () -> start,
        (at, next) -> {
          SliceOffset offset = at.with(next.group(), next.event().position());
          return Pair.create(offset, envelope(offset, next.event().event()));
        },
        last -> Optional.empty());
  }

  @SuppressWarnings("unchecked") // the caller knows the event type of the entity type
  private static <E> org.apache.pekko.persistence.query.typed.EventEnvelope<E> envelope(
      SliceOffset offset, PersistentRepr event) {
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

  /**
   * Creates a stream for a current query. The stream includes everything that the group
   * acknowledged before the stream was run.
   */
  private <T> Source<T, NotUsed> current(
      GroupId group, java.util.function.LongFunction<Source<T, NotUsed>> upTo) {
    Supplier<CompletionStage<Source<T, NotUsed>>> begin =
        () -> pages.readIndex(group).thenApply(upTo::apply);
    return Source.lazyCompletionStageSource(begin::get)
        .mapMaterializedValue(value -> NotUsed.notUsed());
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
    if (numberOfRanges < 1 || Slices.COUNT % numberOfRanges != 0) {
      throw new IllegalArgumentException(
          numberOfRanges + " ranges do not divide the " + Slices.COUNT + " slices evenly");
    }
    int size = Slices.COUNT / numberOfRanges;
    List<Pair<Integer, Integer>> ranges = new ArrayList<>();
    for (int min = 0; min < Slices.COUNT; min += size) {
      ranges.add(Pair.create(min, min + size - 1));
    }
    return ranges;
  }
}
