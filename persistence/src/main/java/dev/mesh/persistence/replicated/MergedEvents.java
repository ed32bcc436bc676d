package dev.mesh.persistence.replicated;

import dev.mesh.persistence.replicated.EventPages.Event;
import dev.mesh.protocols.GroupId;
import java.util.Optional;
import java.util.function.Function;
import org.apache.pekko.NotUsed;
import org.apache.pekko.japi.Pair;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.stream.javadsl.Source;

/**
 * Merges the selected events of several groups into one stream. The events of each group stay in
 * commit order. Each event gets the {@link SliceOffset} that covers exactly the events emitted so
 * far, so a stream that begins at this offset neither skips nor repeats an event. Thread-safe.
 */
final class MergedEvents {
  /** An event, and the offset from which a query continues after the event. */
  record Found(SliceOffset offset, PersistentRepr event) {}

  private record OfGroup(GroupId group, Event event) {}

  private final EventPages pages;
  private final EventStreams streams;

  MergedEvents(EventPages pages, EventStreams streams) {
    this.pages = pages;
    this.streams = streams;
  }

  /** Returns the present and future events after an offset. */
  Source<Found, NotUsed> live(Selection selection, Offset offset) {
    SliceOffset start = SliceOffset.of(offset);
    return merge(
        selection,
        start,
        group ->
            streams.live(
                start.of(group),
                Long.MAX_VALUE,
                after -> pages.readSelected(group, selection, after, 0)));
  }

  /** Returns the events after an offset that were acknowledged before the stream was run. */
  Source<Found, NotUsed> current(Selection selection, Offset offset) {
    SliceOffset start = SliceOffset.of(offset);
    return merge(
        selection,
        start,
        group ->
            pages.atReadIndex(
                group,
                index ->
                    streams.current(
                        start.of(group),
                        Long.MAX_VALUE,
                        after -> pages.readSelected(group, selection, after, index))));
  }

  private Source<Found, NotUsed> merge(
      Selection selection, SliceOffset start, Function<GroupId, Source<Event, NotUsed>> eventsOf) {
    Source<OfGroup, NotUsed> all = Source.empty();
    for (GroupId group : pages.groupsOf(selection.minSlice(), selection.maxSlice())) {
      all = all.merge(eventsOf.apply(group).map(event -> new OfGroup(group, event)));
    }
    return all.statefulMap(
        () -> start,
        (at, next) -> {
          SliceOffset offset = at.with(next.group(), next.event().position());
          return Pair.create(offset, new Found(offset, next.event().event()));
        },
        last -> Optional.empty());
  }
}
