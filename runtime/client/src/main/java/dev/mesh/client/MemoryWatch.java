package dev.mesh.client;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.client.MemoryChange.Kind;
import dev.mesh.wire.MemoryJson;
import java.io.IOException;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Consumer;

/** Reads the changes of a namespace, and goes on after the last revision if a connection breaks. */
final class MemoryWatch implements WatchThread.Source<MemoryChange> {
  private static final Duration RECONNECT_PAUSE = Duration.ofMillis(200);

  private final MeshClient client;
  private final String path;
  private Optional<Long> since;

  /** Whether the listener has got only a part of a listing. */
  private boolean isListing;

  MemoryWatch(MeshClient client, String path, Optional<Long> since) {
    this.client = client;
    this.path = path;
    this.since = since;
  }

  Watch start(String subject, Consumer<MemoryChange> listener) {
    return WatchThread.start(subject, this, RECONNECT_PAUSE, listener);
  }

  @Override
  public void read(Consumer<MemoryChange> changes) throws IOException {
    if (isListing) {
      // A key of the broken listing may be gone, and the next listing would not say so.
      isListing = false;
      since = Optional.empty();
      changes.accept(new MemoryChange(Kind.RESTART, "", Optional.empty(), Optional.empty()));
    }
    String resumed = path + since.map(it -> "&since=" + it).orElse("");
    new EventStream(client, resumed, (event, data) -> pass(change(event, data), changes)).read();
  }

  private void pass(MemoryChange change, Consumer<MemoryChange> changes) {
    isListing = change.revision().isEmpty();
    since = change.revision();
    changes.accept(change);
  }

  private static MemoryChange change(String event, JsonNode data) {
    MemoryJson.Change it = Reply.of(data, MemoryJson.Change.class).value();
    return new MemoryChange(
        Kind.valueOf(event.toUpperCase(Locale.ROOT)),
        it.key(),
        it.revision(),
        it.value().map(value -> new MemoryChange.Entry(value, it.version(), it.expires())));
  }
}
