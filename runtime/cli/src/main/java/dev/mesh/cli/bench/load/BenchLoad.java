package dev.mesh.cli.bench.load;

/** A closed loop of requests: each answer triggers the next request, until the load is closed. */
public interface BenchLoad extends AutoCloseable {
  /** Returns the measurements since the last call, or since the start, and resets them. */
  Counted take();

  @Override
  void close();
}
