package dev.mesh.task.service;

import dev.mesh.persistence.CheckedConfig;
import java.time.Duration;
import java.util.List;

/**
 * The settings of {@code mesh.tasks.exec}, which {@code reference.conf} explains.
 *
 * @param allowed the programs that tasks may run, or {@link #ANY}
 * @param environment the names of the variables that a program inherits from the peer
 */
public record ExecSettings(List<String> allowed, List<String> environment, Duration timeout) {
  public static final String ANY = "*";

  static ExecSettings of(CheckedConfig exec) {
    return new ExecSettings(
        exec.config().getStringList("allow"),
        exec.config().getStringList("environment"),
        exec.duration("timeout", Duration.ofMillis(100), Duration.ofDays(365)));
  }

  public boolean isAllowed(String program) {
    return allowed.contains(ANY) || allowed.contains(program);
  }
}
