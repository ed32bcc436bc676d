package dev.mesh.http;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.client.operator.Event;
import dev.mesh.events.MeshEvents;
import dev.mesh.events.PeerEvent;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.Outlet;
import dev.mesh.http.body.Response;
import dev.mesh.http.body.ServerSentEvents;
import dev.mesh.http.json.EventJson;
import dev.mesh.http.route.Call;
import dev.mesh.http.route.Route;
import dev.mesh.wire.Wire;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * The route {@code /v1/events}: sends the events that this peer has recorded as server-sent events.
 * The stream begins after the event named by {@code ?after=ID} or {@code Last-Event-ID}; by
 * default, it begins with the oldest stored event. The route then sends new events as they happen,
 * unless {@code follow=false}. An event {@code missed} says how many events were dropped before
 * they could be sent.
 */
final class EventRoutes implements AutoCloseable {
  private final MeshEvents events;
  private final Executor threads;
  private final MeshEvents.Subscription subscription;

  /** The streams that follow the events. An idle stream does no work. */
  private final Set<Reader> followers = ConcurrentHashMap.newKeySet();

  EventRoutes(MeshEvents events, Executor threads) {
    this.events = events;
    this.threads = threads;
    this.subscription = events.subscribeToAll(event -> followers.forEach(Reader::wake));
  }

  List<Route> routes() {
    return List.of(Route.get("/v1/events", Route.atOnce(this::answer)).taking("after", "follow"));
  }

  @Override
  public void close() {
    subscription.close();
  }

  private Response answer(Call call) {
    OptionalLong after =
        call.header("Last-Event-ID")
            .or(() -> call.parameter("after"))
            .map(text -> OptionalLong.of(id(text)))
            .orElse(OptionalLong.empty());
    boolean follows = call.flag("follow").orElse(true);
    return ServerSentEvents.response(out -> {
      Reader reader = new Reader(after, out);
      if (follows) {
        followers.add(reader);
        out.ended().thenRun(() -> followers.remove(reader));
        reader.wake();
      } else {
        reader.readNew().forEach(out::write);
        out.end();
      }
    });
  }

  private static long id(String text) {
    try {
      return Long.parseLong(text);
    } catch (NumberFormatException e) {
      throw Problem.invalid("'after' must be the id of an event, not \"%.100s\"".formatted(text));
    }
  }

  /** Remembers how far one stream has read. */
  private final class Reader {
    private final Outlet out;
    private final AtomicBoolean isAwake = new AtomicBoolean();
    private OptionalLong lastId;

    Reader(OptionalLong after, Outlet out) {
      this.lastId = after;
      this.out = out;
    }

    /** Sends the new events as soon as the client has taken the earlier ones. */
    void wake() {
      if (isAwake.compareAndSet(false, true)) {
        ServerSentEvents.room(out)
            .thenRunAsync(this::sendNew, threads)
            .exceptionally(failure -> {
              out.fail(failure);
              return null;
            });
      }
    }

    private synchronized void sendNew() {
      isAwake.set(false);
      readNew().forEach(out::write);
    }

    List<byte[]> readNew() {
      long latestBefore = events.latestId();
      MeshEvents.MixedBatch batch = events.allAfter(lastId.orElse(Long.MIN_VALUE));
      List<byte[]> lines = new ArrayList<>();
      if (lastId.isPresent() && batch.missed() > 0) {
        ObjectNode missed = Wire.write(new Event.Missed(batch.missed()));
        lines.add(ServerSentEvents.event(Event.Missed.NAME, Optional.empty(), missed));
      }
      for (PeerEvent event : batch.events()) {
        ObjectNode json = EventJson.write(event);
        String id = Long.toString(event.id());
        lines.add(ServerSentEvents.event(json.path("event").asText(), Optional.of(id), json));
        lastId = OptionalLong.of(event.id());
      }
      if (lastId.isEmpty()) {
        lastId = OptionalLong.of(latestBefore);
      }
      return lines;
    }
  }
}
