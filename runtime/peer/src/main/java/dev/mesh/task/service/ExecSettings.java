package dev.mesh.task.service;

import dev.mesh.persistence.CheckedConfig;
import dev.mesh.process.Command;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;

/**
 * The settings of {@code mesh.tasks.exec}, which {@code reference.conf} explains.
 *
 * @param allowed the programs that tasks may run, or {@link #ANY}
 * @param environment the names of the variables that a program inherits from the peer
 * @param settable the names of the variables that a task may set if only some programs are allowed
 */
public record ExecSettings(
    List<String> allowed, List<String> environment, List<String> settable, Duration timeout) {
  public static final String ANY = "*";

  /** The variables that choose the code of every program or script. Programs have more of them. */
  private static final Pattern CHOOSES_CODE = Pattern.compile("PATH|(BASH_)?ENV|(DY)?LD_.*");

  static ExecSettings of(CheckedConfig exec) {
    List<String> settable = exec.config().getStringList("settable");
    for (String name : settable) {
      if (!Command.isVariableName(name)) {
        throw exec.refusal("settable", settable, "'%s' is not a variable's name".formatted(name));
      } else if (CHOOSES_CODE.matcher(name).matches()) {
        throw exec.refusal(
            "settable",
            settable,
            "with %s a task could run any program; remove it".formatted(name));
      }
    }
    return new ExecSettings(
        exec.config().getStringList("allow"),
        exec.config().getStringList("environment"),
        settable,
        exec.duration("timeout", Duration.ofMillis(100), Duration.ofDays(365)));
  }

  public boolean isAnyAllowed() {
    return allowed.contains(ANY);
  }

  public boolean isAllowed(String program) {
    return isAnyAllowed() || allowed.contains(program);
  }

  public boolean isSettable(String variable) {
    return isAnyAllowed() || settable.contains(variable);
  }
}
