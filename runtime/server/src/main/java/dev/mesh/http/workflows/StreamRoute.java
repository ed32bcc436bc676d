package dev.mesh.http.workflows;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.body.Outlet;
import dev.mesh.http.body.Response;
import dev.mesh.http.body.ServerSentEvents;
import dev.mesh.http.route.Call;
import dev.mesh.http.route.Route;
import dev.mesh.http.scope.Reach;
import dev.mesh.served.ServedPeer;
import dev.mesh.task.Task;
import dev.mesh.task.Tasks;
import dev.mesh.task.json.StreamJson;
import dev.mesh.wire.Wire;
import java.io.ByteArrayOutputStream;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** The route with the chunks that a handler emits: as server-sent events, or page by page. */
public record StreamRoute(ServedPeer mesh, Duration maxWait) {
  /** The wait of one read. A reader that has gone stays at the ledger for at most so long. */
  private static final Duration POLL = Duration.ofSeconds(20);

  private static final String EVENTS = "text/event-stream";

  public List<Route> routes() {
    return List.of(
        Route.get("/v1/tasks/{id}/stream", this::read)
            .taking("after", "wait")
            .scoped(new Reach(mesh).reads()));
  }

  /** Answers with the stream of the task {@code {id}}, without any check of rights. */
  public CompletionStage<Response> read(Call call) {
    String id = Task.checkId(call.path("id"));
    long after =
        call.header("Last-Event-ID")
            .filter(it -> !it.isBlank())
            .map(it -> Call.number("Last-Event-ID", it, 0, Long.MAX_VALUE))
            .orElse(call.number("after", 0, Long.MAX_VALUE).orElse(0L));
    Optional<Duration> wait = call.waitUpTo(maxWait);
    boolean wantsPage =
        wait.isPresent() || (accepts(call, JsonResponses.TYPE) && !accepts(call, EVENTS));
    return mesh.tasks().stream(id, after, wait.orElse(Duration.ZERO))
        .thenApply(page ->
            wantsPage ? JsonResponses.ok(Wire.write(StreamJson.of(page))) : stream(call, page));
  }

  private static boolean accepts(Call call, String type) {
    return call.header("Accept").orElse("").toLowerCase(Locale.ROOT).contains(type);
  }

  private Response stream(Call call, Tasks.StreamPage first) {
    if (first.end().isPresent()
        && accepts(call, EVENTS)
        && call.header("Last-Event-ID").equals(Optional.of(idOfEnd(call, first)))) {
      return Response.empty(204); // an EventSource would come back after any stream
    }
    return ServerSentEvents.response(out -> {
      out.whileCutOff(() -> out.fail(Problem.cutOff()));
      follow(call, out, first);
    });
  }

  /**
   * Returns the id of the event {@code end}: the number of the last event. For an {@code
   * EventSource}, a leading zero tells the two ids apart, and all releases read the same number.
   */
  private static String idOfEnd(Call call, Tasks.StreamPage page) {
    return (accepts(call, EVENTS) ? "0" : "") + page.last();
  }

  private void follow(Call call, Outlet out, Tasks.StreamPage page) {
    out.write(events(call, page));
    if (page.end().isPresent()) {
      out.end();
    } else if (!out.ended().toCompletableFuture().isDone()) {
      long last = page.last();
      ServerSentEvents.room(out)
          .thenCompose(room -> mesh.tasks().stream(call.path("id"), last, POLL))
          .thenAcceptAsync(next -> follow(call, out, next), call.exchange().eventLoop())
          .exceptionally(failure -> {
            out.fail(failure);
            return null;
          });
    }
  }

  private static byte[] events(Call call, Tasks.StreamPage page) {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    if (page.hasGap()) {
      all.writeBytes(ServerSentEvents.event("gap", Optional.empty(), JsonResponses.object()));
    }
    for (StreamJson.Event it : StreamJson.of(page).events()) {
      all.writeBytes(event(it.type(), Long.toString(it.number()), Wire.write(it).without("type")));
    }
    page.end()
        .map(it ->
            event("end", idOfEnd(call, page), JsonResponses.object().put("status", it.text())))
        .ifPresent(all::writeBytes);
    return all.toByteArray();
  }

  private static byte[] event(String name, String id, JsonNode data) {
    return ServerSentEvents.event(name, Optional.of(id), data);
  }
}
