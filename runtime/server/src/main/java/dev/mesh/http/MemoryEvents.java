package dev.mesh.http;

import dev.mesh.client.EventStream;
import dev.mesh.failures.Failures;
import dev.mesh.http.access.Caller;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.Outlet;
import dev.mesh.http.body.Response;
import dev.mesh.http.body.ServerSentEvents;
import dev.mesh.http.json.MemoryForms;
import dev.mesh.memory.Change;
import dev.mesh.persistence.Errors;
import dev.mesh.wire.Wire;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.stream.AbruptStreamTerminationException;
import org.apache.pekko.stream.KillSwitches;
import org.apache.pekko.stream.javadsl.Keep;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.Source;

/**
 * Turns the changes from a watch into server-sent events. The kind of the change is the event's
 * name, and the revision is the event's id.
 */
final class MemoryEvents {
  /** A comment, because a reader without another peer must keep its watch. */
  private static final byte[] STALE = (EventStream.STALE + "\n\n").getBytes(StandardCharsets.UTF_8);

  private MemoryEvents() {}

  static Response response(
      Source<Change, NotUsed> changes,
      boolean mayBeStale,
      Caller caller,
      ClassicActorSystemProvider system) {
    return ServerSentEvents.response(out -> {
      if (!mayBeStale) {
        out.whileCutOff(() -> out.write(STALE));
      }
      var watch =
          changes
              .viaMat(KillSwitches.single(), Keep.right())
              .mapAsync(1, change -> Errors.contain(() -> send(change, caller, out)))
              .toMat(Sink.ignore(), Keep.both())
              .run(system);
      out.ended().thenRun(watch.first()::shutdown);
      watch.second().whenComplete((done, failure) -> end(out, failure));
    });
  }

  private static CompletionStage<Boolean> send(Change change, Caller caller, Outlet out) {
    out.write(
        ServerSentEvents.event(
            change.kind().name().toLowerCase(Locale.ROOT),
            change.revision().map(String::valueOf),
            caller.hideSessions(Wire.write(MemoryForms.change(change)))));
    return ServerSentEvents.room(out).thenApply(room -> true);
  }

  private static void end(Outlet out, Throwable failure) {
    if (failure == null) {
      out.end();
    } else if (Failures.unwrap(failure) instanceof AbruptStreamTerminationException) {
      out.fail(
          new Problem(
              503, "unavailable", "this peer has ended; watch again from the last revision"));
    } else {
      out.fail(failure);
    }
  }
}
