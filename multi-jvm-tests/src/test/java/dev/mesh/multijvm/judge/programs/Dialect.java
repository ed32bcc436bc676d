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

  /** Returns the name of the kind that has the options of a program. */
  public String kind(Node program) {
    return kind(program.has(Option.GRACE), program.has(Option.KEEP_ALIVE));
  }

  public String kind(boolean hasGrace, boolean isKeptAlive) {
    return "judge-" + word() + (hasGrace ? "-grace" : "") + (isKeptAlive ? "-kept" : "");
  }
}
