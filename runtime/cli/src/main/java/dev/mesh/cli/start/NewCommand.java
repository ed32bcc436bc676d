package dev.mesh.cli.start;

import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.Console;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.client.LocalMesh;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code mesh new}: writes the project of a tutorial. */
@Command(
    name = "new",
    description = "Write a project with a workflow and its test. No file is overwritten.")
public final class NewCommand implements Callable<Integer> {
  @Spec private CommandSpec spec;

  @Parameters(
      index = "0",
      paramLabel = "TEMPLATE",
      completionCandidates = Names.class,
      description = "One of: ${COMPLETION-CANDIDATES}.")
  private String template;

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "FOLDER",
      defaultValue = "orders",
      description = "Folder for the project (orders).")
  private Path folder;

  @Option(
      names = "--boot",
      paramLabel = "SERIES",
      description =
          "Spring Boot 3.5 or 4 (3.5). With spring, the application is a peer; with spring-client, it uses a mesh elsewhere.")
  private String boot;

  @Override
  public Integer call() throws IOException {
    Template chosen = Template.named(template);
    if (boot != null && !chosen.isSpring()) {
      throw CliException.wrongUsage(
          "the template %s has no Spring Boot; leave out --boot, or choose spring or spring-client"
              .formatted(chosen.text()));
    }
    NewProject project =
        boot == null
            ? new NewProject(chosen, folder)
            : new NewProject(chosen, folder, SpringBoot.named(boot));
    String launcher = LocalMesh.launcher();
    project.write(new Libraries(Path.of(launcher).getParent().getParent()));
    project.instructions(launcher).lines().forEach(Console.of(spec)::print);
    return ExitCode.DONE;
  }

  /** The names of the templates, for the help and for the shell's completion. */
  static final class Names implements Iterable<String> {
    @Override
    public Iterator<String> iterator() {
      return Stream.of(Template.values()).map(Template::text).iterator();
    }
  }
}
