package dev.mesh.persistence.replicated;

import dev.mesh.persistence.OpenCalls;
import dev.mesh.persistence.replicated.EventPages.Event;
import dev.mesh.persistence.replicated.EventPages.Page;
import dev.mesh.protocols.Backoff;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.japi.Pair;
import org.apache.pekko.stream.javadsl.Source;

/**
 * Turns pages of events into streams. The next page is read when the stream has delivered the
 * previous page. A live stream that has delivered everything looks for more events after a pause.
 * The pause doubles each time no event is found.
 */
final class EventStreams {
  /** Reads the page that follows a position. */
  @FunctionalInterface
  interface Reader {
    CompletionStage<Page> read(long after);
  }

  /**
   * The position of a stream.
   *
   * @param after the last position delivered
   * @param to the last position to deliver
   * @param pauses the number of pauses in a row, with the one before the next page
   */
  private record Position(long after, long to, long pauses) {}

  private static final Duration FIRST_PAUSE = Duration.ofMillis(20);

  private final OpenCalls calls;
  private final Backoff backoff;

  EventStreams(ActorSystem system, Duration longestPause) {
    this.calls = OpenCalls.get(system);
    this.backoff = new Backoff(FIRST_PAUSE, longestPause);
  }

  /** Returns the existing events up to {@code to}. */
  Source<Event, NotUsed> current(long after, long to, Reader reader) {
    return Source.unfoldAsync(
            new Position(after, to, 0), at -> step(at, reader, page -> endOf(at, page)))
        .mapConcat(events -> events);
  }

  private static Position endOf(Position at, Page page) {
    return new Position(page.through(), Math.min(at.to(), page.last()), 0);
  }

  /** Returns the existing and all future events up to {@code to}. */
  Source<Event, NotUsed> live(long after, long to, Reader reader) {
    return Source.unfoldAsync(
            new Position(after, to, 0), at -> step(at, reader, page -> nextOf(at, page)))
        .mapConcat(events -> events);
  }

  /**
   * Returns the next position. It never goes back, even if the page is from a replica that lags
   * behind.
   */
  private Position nextOf(Position at, Page page) {
    long after = Math.max(at.after(), page.through());
    return new Position(after, at.to(), pauses(at, page));
  }

  private static long pauses(Position at, Page page) {
    if (page.through() < page.last()) {
      return 0;
    }
    return page.events().isEmpty() ? at.pauses() + 1 : 1;
  }

  @FunctionalInterface
  private interface Next {
    Position after(Page page);
  }

  private CompletionStage<Optional<Pair<Position, List<Event>>>> step(
      Position at, Reader reader, Next next) {
    if (at.after() >= at.to()) {
      return CompletableFuture.completedStage(Optional.empty());
    }
    return afterPause(at, reader)
        .thenApply(page -> {
          Position then = next.after(page);
          List<Event> wanted =
              page.events().stream().filter(event -> event.position() <= then.to()).toList();
          return Optional.of(Pair.create(then, wanted));
        });
  }

  private CompletionStage<Page> afterPause(Position at, Reader reader) {
    return at.pauses() == 0
        ? reader.read(at.after())
        : calls.after(
            backoff.after(at.pauses()),
            (why, uncertain) ->
                new IllegalStateException(why + "; run the query again from the last offset"),
            () -> reader.read(at.after()));
  }
}
