package dev.mesh.client.worker;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import dev.mesh.client.ClientException;
import dev.mesh.client.MeshClient;
import dev.mesh.protocols.tasks.data.Compat;
import dev.mesh.task.json.Requests;
import dev.mesh.wire.Wire;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Tells the mesh the retention and the {@link Compat} of each kind of a worker, once. Thread-safe.
 */
final class Declarations {
  private static final System.Logger LOG = System.getLogger(RemoteWorker.class.getName());

  private record Property(String name, String kind) {}

  private final MeshClient client;
  private final Optional<Compat> choice = Compat.chosenIn(System.getenv());
  private final Map<Property, Object> declared = new ConcurrentHashMap<>();
  private final AtomicLong failures = new AtomicLong();

  /** Held during a request, for which a monitor would pin a virtual thread. */
  private final Lock lock = new ReentrantLock();

  Declarations(MeshClient client) {
    this.client = client;
  }

  Compat compat() {
    return choice.orElse(Compat.RELEASE_05);
  }

  void declareCompat(String kind, Compat ofKind) {
    if (choice.isPresent()) {
      declare(
          new Property(Compat.VARIABLE, kind),
          ofKind,
          () ->
              client.put(
                  "/v1/work/kinds/" + kind + "/compat",
                  Wire.write(new Requests.KindCompat(ofKind.release()))));
    }
  }

  void declareExact(String kind) {
    declare(new Property("option exact", kind), true, () -> putExact(kind));
  }

  /** Declares a kind for the signals that come before its first run. An older mesh refuses that. */
  void declareExactEarly(String kind) {
    try {
      putExact(kind);
    } catch (ClientException e) {
      LOG.log(Level.DEBUG, "the kind ''{0}'' is not declared yet: {1}", kind, e.getMessage());
    }
  }

  private void putExact(String kind) {
    client.put("/v1/work/kinds/" + kind + "/exact", JsonNodeFactory.instance.objectNode());
  }

  void declareRetention(String kind, Optional<Duration> retention) {
    declare(
        new Property("retention", kind),
        retention,
        () -> client.post("/v1/work/kinds/" + kind, Wire.write(new Requests.Retention(retention))));
  }

  /** Returns when the mesh has answered. After a temporary failure, the next run tries again. */
  private void declare(Property property, Object value, Runnable request) {
    if (!value.equals(declared.get(property))) {
      long failuresBefore = failures.get();
      lock.lock();
      try {
        send(property, value, request, failuresBefore);
      } finally {
        lock.unlock();
      }
    }
  }

  /** Runs that have waited for another run's request share its outcome. */
  private void send(Property property, Object value, Runnable request, long failuresBefore) {
    if (value.equals(declared.get(property)) || failures.get() != failuresBefore) {
      return;
    }
    try {
      request.run();
    } catch (ClientException e) {
      LOG.log(
          Level.WARNING,
          "the mesh has not taken the {0} of ''{1}'': {2}",
          property.name(),
          property.kind(),
          e.getMessage());
      if (e.isTemporary() || !e.outcomeKnown()) {
        failures.incrementAndGet();
        return;
      }
    }
    declared.put(property, value);
  }
}
