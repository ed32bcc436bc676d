package dev.mesh.cli.operations;

import com.typesafe.config.ConfigException;
import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.Console;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.node.Check;
import dev.mesh.cli.node.Doctor;
import dev.mesh.cli.node.MeshNode;
import dev.mesh.wire.Wire;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * {@code mesh doctor}: checks whether this machine can run a peer. Takes the same options as {@code
 * mesh up}.
 */
@Command(
    name = "doctor",
    description =
        "Check ports, host name, clocks, open files, disk and seeds. Takes the same options as 'mesh up'. Exit code 1: something is wrong.")
public final class DoctorCommand implements Callable<Integer> {
  @Spec private CommandSpec spec;
  @Mixin private PeerOptions peer;

  @Option(names = "--json", description = "Print one JSON object for each check.")
  private boolean json;

  private record Line(String check, boolean ok, String found, Optional<String> remedy) {}

  @Override
  public Integer call() {
    List<Check> checks;
    try {
      checks = new Doctor(MeshNode.configuration(peer.overrides())).examine();
    } catch (ConfigException e) {
      throw CliException.wrongUsage(e.getMessage());
    }
    checks.forEach(check -> print(check, Console.of(spec)));
    return checks.stream().allMatch(it -> it.remedy().isEmpty()) ? ExitCode.DONE : ExitCode.FAILED;
  }

  private void print(Check check, Console console) {
    boolean isRight = check.remedy().isEmpty();
    if (json) {
      console.print(Wire.write(new Line(check.subject(), isRight, check.found(), check.remedy())));
    } else {
      console.print(
          "%-5s  %-6s  %s".formatted(isRight ? "ok" : "WRONG", check.subject(), check.text()));
    }
  }
}
