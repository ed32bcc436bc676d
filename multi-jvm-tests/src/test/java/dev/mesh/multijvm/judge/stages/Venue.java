package dev.mesh.multijvm.judge.stages;

import dev.mesh.multijvm.judge.programs.Dialect;
import dev.mesh.multijvm.judge.programs.Node;
import dev.mesh.multijvm.judge.world.Log;

/** Plays and judges programs. */
public interface Venue extends AutoCloseable {
  Log play(Node program, Dialect dialect);

  @Override
  void close();
}
