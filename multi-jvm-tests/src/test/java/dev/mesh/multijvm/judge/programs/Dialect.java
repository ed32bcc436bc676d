package dev.mesh.multijvm.judge.programs;

import java.util.List;
import java.util.stream.Stream;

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
    String options =
        (program.has(Option.GRACE) ? "-grace" : "")
            + (program.has(Option.KEEP_ALIVE) ? "-kept" : "");
    return kind(
        program.has(Option.POLICY) ? program.text(Option.POLICY) : Policy.EXACT.word(), options);
  }

  /** Returns the names of all kinds. */
  public List<String> kinds() {
    return Stream.of(Policy.values())
        .flatMap(policy ->
            Stream.of("", "-grace", "-kept", "-grace-kept").map(it -> kind(policy.word(), it)))
        .distinct()
        .toList();
  }

  private String kind(String policy, String options) {
    return "judge-" + word() + "-" + policy + (policy.endsWith("job") ? "" : options);
  }
}
