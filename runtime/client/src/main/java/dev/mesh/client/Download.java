package dev.mesh.client;

import java.util.Optional;
import java.util.concurrent.Flow;

/** The subscription to a body, which may be cancelled before it has begun. Thread-safe. */
final class Download {
  private volatile Optional<Flow.Subscription> subscription = Optional.empty();
  private volatile boolean isCancelled;

  void begin(Flow.Subscription connection) {
    subscription = Optional.of(connection);
    if (isCancelled) {
      connection.cancel();
    }
  }

  void requestPart() {
    subscription.ifPresent(it -> it.request(1));
  }

  /** Closes the connection, unless the body has ended. */
  void cancel() {
    isCancelled = true;
    subscription.ifPresent(Flow.Subscription::cancel);
  }
}
