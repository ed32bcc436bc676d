package dev.mesh.cli.bench.load;

import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** A mixin that refuses {@code --http} and names the benchmarks that have this option. */
public final class NoHttpOption {
  @Spec(Spec.Target.MIXEE)
  private CommandSpec spec;

  @Option(names = "--http", hidden = true, description = "Only for tasks, locks and memory.")
  void refuse(boolean given) {
    if (given) {
      throw new ParameterException(
          spec.commandLine(),
          "bench %s has no --http; leave it out, or run bench tasks, locks or memory with it"
              .formatted(spec.name()));
    }
  }
}
