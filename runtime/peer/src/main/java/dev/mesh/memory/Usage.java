package dev.mesh.memory;

/**
 * The earlier name of the figures that say how full a group is.
 *
 * @deprecated use {@link MemoryUsage}
 */
@Deprecated
public interface Usage {
  int group();

  long keys();

  long maxKeys();

  long bytes();

  long maxBytes();
}
