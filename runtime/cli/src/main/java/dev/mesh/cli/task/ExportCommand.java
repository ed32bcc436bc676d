package dev.mesh.cli.task;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.ClientOptions;
import dev.mesh.cli.client.Console;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.client.Page;
import dev.mesh.client.TaskCalls;
import dev.mesh.client.Urls;
import dev.mesh.failures.Failures;
import dev.mesh.task.TaskSearch;
import dev.mesh.task.Tasks;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mesh export}: writes the open tasks to a file that the test kits replay. */
@Command(
    name = "export",
    description =
        "Write the open tasks with their histories to a file. The test kits replay it against new code before a deploy.")
public final class ExportCommand implements Callable<Integer> {
  @Mixin private ClientOptions mesh;

  @Parameters(
      index = "0",
      paramLabel = "FILE",
      description = "The file to write. It is replaced when the export is complete.")
  private Path file;

  @Option(
      names = "--kind",
      paramLabel = "KIND",
      description =
          "Export only tasks of this kind. May be repeated. The default is all kinds but the built-in ones.")
  private List<String> kinds = new ArrayList<>();

  @Option(
      names = "--failed",
      description = "Add the failed and the stuck tasks, as a retry would find them.")
  private boolean withFailed;

  @Override
  public Integer call() {
    Path target = file.toAbsolutePath();
    if (Files.exists(target)
        ? !Files.isRegularFile(target)
        : !Files.isDirectory(target.getParent())) {
      throw new CliException(
          ExitCode.WRONG_USAGE,
          "'%s' cannot be an export; name a plain file in a folder that exists".formatted(file));
    }
    try {
      int count = replace(Files.exists(target) ? target.toRealPath() : target);
      mesh.print(
          Console.MAPPER.createObjectNode().put("file", file.toString()).put("tasks", count),
          "exported %d %s to %s".formatted(count, count == 1 ? "task" : "tasks", file));
      return ExitCode.DONE;
    } catch (IOException e) {
      throw new CliException(
          ExitCode.FAILED,
          "cannot write '%s' (%s); choose another place".formatted(file, Failures.describe(e)));
    }
  }

  /** Writes beside the target first, so that a failed export leaves the earlier file. */
  private int replace(Path target) throws IOException {
    Path draft = Files.createTempFile(target.getParent(), ".mesh-export", ".part");
    try {
      int count = 0;
      try (OutputStream out = new BufferedOutputStream(Files.newOutputStream(draft))) {
        TaskCalls tasks = mesh.tasks();
        ExportPlan plan = ExportPlan.read(mesh, kinds);
        ExportWriter writer = new ExportWriter(tasks, plan.level(), withFailed, out);
        writer.begin();
        for (ExportPlan.Part part : plan.parts()) {
          count += export(tasks, part, writer);
        }
        writer.end(count);
      }
      Files.move(draft, target, StandardCopyOption.ATOMIC_MOVE);
      return count;
    } finally {
      Files.deleteIfExists(draft);
    }
  }

  private int export(TaskCalls tasks, ExportPlan.Part part, ExportWriter writer)
      throws IOException {
    TaskSearch first = part.search().limit(Tasks.MAX_LIST);
    int count = 0;
    for (Optional<TaskSearch> search = Optional.of(first); search.isPresent(); ) {
      Page page =
          tasks.list(
              search.get(), Optional.empty(), Optional.empty(), Urls.anyOwner(part.isOfAnyOwner()));
      for (JsonNode task : page.items()) {
        if (part.wantsKind().test(task.path("kind").asText()) && writer.add(task)) {
          count++;
        }
      }
      search = page.next().map(first::after);
    }
    if (count == 0 && !kinds.isEmpty()) {
      first
          .kind()
          .ifPresent(
              it -> mesh.console().report("mesh: kind '%s' has no task to export".formatted(it)));
    }
    return count;
  }
}
