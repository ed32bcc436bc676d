package dev.mesh.http;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.events.MeshEvent;
import dev.mesh.events.MeshEvents;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.Json;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.body.ServerSentEvents;
import dev.mesh.http.json.EventJson;
import dev.mesh.persistence.Errors;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import org.apache.pekko.Done;
import org.apache.pekko.NotUsed;
import org.apache.pekko.http.javadsl.model.HttpHeader;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.server.AllDirectives;
import org.apache.pekko.http.javadsl.server.Route;
import org.apache.pekko.stream.BoundedSourceQueue;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.util.ByteString;

/**
 * The route {@code /v1/events}: sends the events that this peer has recorded as server-sent events.
 * The stream begins after the event named by {@code ?after=ID} or {@code Last-Event-ID}; by
 * default, it begins with the oldest stored event. The route then sends new events as they happen,
 * unless {@code follow=false}. An event {@code missed} says how many events were dropped before
 * they could be sent.
 */
final class EventRoutes extends AllDirectives {
  private final MeshEvents events;

  /** Each open stream waits on one of these queues, so an idle stream does no work. */
  private final Set<BoundedSourceQueue<Done>> wakeUps = ConcurrentHashMap.newKeySet();

  EventRoutes(MeshEvents events, Executor executor) {
    this.events = events;
    events.subscribe(
        event -> {
          if (!wakeUps.isEmpty()) {
            executor.execute(() -> wakeUps.forEach(it -> it.offer(Done.done())));
          }
        });
  }

  /**
   * Returns a source of wake-up signals. The source emits once immediately, and at least once after
   * each event.
   */
  private Source<Done, NotUsed> news() {
    return Source.<Done>queue(1)
        .watchTermination(
            (queue, ended) -> {
              wakeUps.add(queue);
              ended.whenComplete((done, failure) -> wakeUps.remove(queue));
              queue.offer(Done.done());
              return NotUsed.notUsed();
            });
  }

  Route route() {
    return get(
        () ->
            extractRequest(
                request ->
                    parameterMap(
                        query ->
                            completeWithFuture(
                                JsonResponses.of(
                                    () ->
                                        CompletableFuture.completedStage(
                                            answer(request, query)))))));
  }

  private HttpResponse answer(HttpRequest request, Map<String, String> query) {
    Json.refuseUnknownParameters(query, Set.of("after", "follow"));
    OptionalLong after =
        request
            .getHeader("Last-Event-ID")
            .map(HttpHeader::value)
            .or(() -> Optional.ofNullable(query.get("after")))
            .map(text -> OptionalLong.of(id(text)))
            .orElse(OptionalLong.empty());
    Reader reader = new Reader(after);
    return ServerSentEvents.response(
        follow(query.getOrDefault("follow", "true"))
            ? news().mapConcat(any -> Errors.contain(reader::readNew))
            : Source.from(reader.readNew()));
  }

  private static boolean follow(String text) {
    if (!text.equals("true") && !text.equals("false")) {
      throw Problem.invalid("'follow' must be true or false, not \"%s\"".formatted(text));
    }
    return text.equals("true");
  }

  private static long id(String text) {
    try {
      return Long.parseLong(text);
    } catch (NumberFormatException e) {
      throw Problem.invalid("'after' must be the id of an event, not \"%s\"".formatted(text));
    }
  }

  /** Remembers how far one stream has read. Used by that stream only. */
  private final class Reader {
    private OptionalLong lastId;

    Reader(OptionalLong after) {
      this.lastId = after;
    }

    List<ByteString> readNew() {
      long latestBefore = events.latestId();
      MeshEvents.Batch batch =
          lastId.isPresent() ? events.after(lastId.getAsLong()) : events.recent();
      List<ByteString> lines = new ArrayList<>();
      if (lastId.isPresent() && batch.missed() > 0) {
        ObjectNode missed = JsonNodeFactory.instance.objectNode().put("missed", batch.missed());
        lines.add(ServerSentEvents.event("missed", Optional.empty(), missed));
      }
      for (MeshEvent event : batch.events()) {
        String name = EventJson.name(event.what());
        String id = Long.toString(event.id());
        lines.add(ServerSentEvents.event(name, Optional.of(id), EventJson.write(event)));
        lastId = OptionalLong.of(event.id());
      }
      if (lastId.isEmpty()) {
        lastId = OptionalLong.of(latestBefore);
      }
      return lines;
    }
  }
}
