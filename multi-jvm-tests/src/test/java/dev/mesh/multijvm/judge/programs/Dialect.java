package dev.mesh.multijvm.judge.programs;

/** The ways to write a handler. */
public enum Dialect implements Word {
  JAVA,
  PYTHON,
  ASYNC_PYTHON,
  TYPESCRIPT;

  /** Only these handlers can have branches; see "Concurrent waits" in histories.md. */
  public boolean hasBranches() {
    return this == ASYNC_PYTHON || this == TYPESCRIPT;
  }

  public String kind(boolean isKeptAlive) {
    return "judge-" + word() + (isKeptAlive ? "-kept" : "");
  }
}
