package dev.mesh.remote;

import dev.mesh.client.worker.RemoteWorker;
import java.util.function.Consumer;
import java.util.logging.Handler;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;

/** Listens to the log of all workers in this JVM. Several tests may do that at once. */
final class WorkerLog extends Handler {
  private final Logger log = Logger.getLogger(RemoteWorker.class.getName());
  private final Consumer<String> listener;

  WorkerLog(Consumer<String> listener) {
    this.listener = listener;
    log.addHandler(this);
  }

  @Override
  public void publish(LogRecord line) {
    listener.accept(new SimpleFormatter().formatMessage(line));
  }

  @Override
  public void flush() {}

  @Override
  public void close() {
    log.removeHandler(this);
  }
}
