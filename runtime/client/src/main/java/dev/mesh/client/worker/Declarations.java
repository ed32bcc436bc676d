package dev.mesh.client.worker;

import dev.mesh.client.ClientException;
import dev.mesh.client.MeshClient;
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

/** Tells the mesh the retention of each typed kind of a worker, once. Thread-safe. */
final class Declarations {
  private static final System.Logger LOG = System.getLogger(RemoteWorker.class.getName());

  private final MeshClient client;
  private final Map<String, Optional<Duration>> declared = new ConcurrentHashMap<>();
  private final AtomicLong failures = new AtomicLong();

  /** Held during a request, for which a monitor would pin a virtual thread. */
  private final Lock lock = new ReentrantLock();

  Declarations(MeshClient client) {
    this.client = client;
  }

  /** Returns when the mesh has answered. After a temporary failure, the next run tries again. */
  void declare(String kind, Optional<Duration> retention) {
    if (!retention.equals(declared.get(kind))) {
      long failuresBefore = failures.get();
      lock.lock();
      try {
        send(kind, retention, failuresBefore);
      } finally {
        lock.unlock();
      }
    }
  }

  /** Runs that have waited for another run's request share its outcome. */
  private void send(String kind, Optional<Duration> retention, long failuresBefore) {
    if (retention.equals(declared.get(kind)) || failures.get() != failuresBefore) {
      return;
    }
    try {
      client.post("/v1/work/kinds/" + kind, Wire.write(new Requests.Retention(retention)));
    } catch (ClientException e) {
      LOG.log(
          Level.WARNING,
          "the mesh has not taken the retention of ''{0}'': {1}",
          kind,
          e.getMessage());
      if (e.isTemporary() || !e.outcomeKnown()) {
        failures.incrementAndGet();
        return;
      }
    }
    declared.put(kind, retention);
  }
}
