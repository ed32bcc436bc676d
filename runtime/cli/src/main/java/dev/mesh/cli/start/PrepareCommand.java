package dev.mesh.cli.start;

import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.Console;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.failures.Failures;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** {@code mesh prepare}: writes the {@link ClassArchive} now, for example in an image. */
@Command(
    name = "prepare",
    description = "Write the archive of classes with which peers and commands start faster.")
public final class PrepareCommand implements Callable<Integer> {
  @Spec private CommandSpec spec;

  @Override
  public Integer call() throws InterruptedException {
    ClassArchive archive = ClassArchive.ofLauncher().orElseThrow(PrepareCommand::impossible);
    try {
      Console.of(spec).print(archive.write().toString());
      return ExitCode.DONE;
    } catch (IOException e) {
      throw new CliException(
          ExitCode.FAILED, "cannot write the archive of classes: " + Failures.describe(e));
    }
  }

  private static CliException impossible() {
    return new CliException(
        ExitCode.FAILED,
        "cannot write the archive of classes; run bin/mesh as the owner of its folder 'launcher',"
            + " with a JDK that has the file lib/server/classes.jsa");
  }
}
