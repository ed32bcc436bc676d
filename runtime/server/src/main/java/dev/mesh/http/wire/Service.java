package dev.mesh.http.wire;

import dev.mesh.http.body.Response;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * The parts that all connections of a server share.
 *
 * @param handler answers a request; it runs on an event loop, and must not block
 * @param isProbe says which requests are answered even at the limit of connections
 * @param isEventSource says which requests get an empty stream in place of a temporary error
 * @param memory the bytes that requests and unsent responses may take
 * @param streams the number of streamed responses that may be open
 */
record Service(
    Function<Exchange, CompletionStage<Response>> handler,
    Predicate<Exchange> isProbe,
    Predicate<Exchange> isEventSource,
    Limits limits,
    Quota memory,
    Quota streams) {

  static Service of(
      Function<Exchange, CompletionStage<Response>> handler,
      Predicate<Exchange> isProbe,
      Predicate<Exchange> isEventSource,
      Limits limits) {
    return new Service(
        handler,
        isProbe,
        isEventSource,
        limits,
        new Quota(limits.memoryBytes()),
        new Quota(limits.streams()));
  }
}
