package dev.mesh.cli.task;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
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
import dev.mesh.task.json.Answers;
import dev.mesh.wire.Wire;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * {@code mesh export}: writes the open tasks to a file that the test kits replay, or the ended ones
 * for an audit.
 */
@Command(
    name = "export",
    description =
        "Write the open tasks with their histories to a file. The test kits replay it against new code before a deploy. With --ended: write the ended tasks, for an audit.")
public final class ExportCommand implements Callable<Integer> {
  @Mixin private ClientOptions mesh;

  @Parameters(
      index = "0",
      paramLabel = "FILE",
      description =
          "The file to write. It is replaced when the export is complete; with --ended, it must be new.")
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

  @Option(
      names = "--ended",
      description =
          "Write the ended tasks instead, with their whole histories. The last line has the cursor for the next export.")
  private boolean isOfEnded;

  @Option(
      names = "--after",
      paramLabel = "CURSOR",
      description = "With --ended: go on where the export with this cursor has stopped.")
  private Optional<String> after = Optional.empty();

  /** Writes the content of an export, and returns its summary. */
  private interface Content<T> {
    T writeTo(FileChannel file) throws IOException;
  }

  @Override
  public Integer call() {
    Path target = file.toAbsolutePath();
    checkUsage(target);
    try {
      if (isOfEnded) {
        writeEnded(target);
      } else {
        int count = replace(Files.exists(target) ? target.toRealPath() : target, this::writeOpen);
        mesh.print(summary().put("tasks", count), exported(count));
      }
      return ExitCode.DONE;
    } catch (IOException e) {
      throw new CliException(
          ExitCode.FAILED,
          "cannot write '%s' (%s); choose another place".formatted(file, Failures.describe(e)));
    }
  }

  private void checkUsage(Path target) {
    if (Files.exists(target)
        ? !Files.isRegularFile(target)
        : !Files.isDirectory(target.getParent())) {
      throw CliException.wrongUsage(
          "'%s' cannot be an export; name a plain file in a folder that exists".formatted(file));
    } else if (isOfEnded && Files.exists(target)) {
      throw CliException.wrongUsage(
          "'%s' exists, and may have tasks that the mesh has deleted since; name a new file"
              .formatted(file));
    } else if (isOfEnded && withFailed) {
      throw CliException.wrongUsage("--ended includes the failed tasks; leave out --failed");
    } else if (after.isPresent() && !isOfEnded) {
      throw CliException.wrongUsage("--after goes on with an export of ended tasks; add --ended");
    } else if (after.filter(String::isBlank).isPresent()) {
      throw CliException.wrongUsage(
          "the cursor of --after is empty; take it from the last line of the previous export");
    }
  }

  private ObjectNode summary() {
    return Console.MAPPER.createObjectNode().put("file", file.toString());
  }

  private String exported(long count) {
    return "exported %d %s to %s".formatted(count, count == 1 ? "task" : "tasks", file);
  }

  /** Writes beside the target first, so that a failed export leaves the earlier file. */
  private static <T> T replace(Path target, Content<T> content) throws IOException {
    Path draft = Files.createTempFile(target.getParent(), ".mesh-export", ".part");
    try {
      T summary;
      try (FileChannel channel = FileChannel.open(draft, StandardOpenOption.WRITE)) {
        summary = content.writeTo(channel);
        channel.force(true);
      }
      Files.move(draft, target, StandardCopyOption.ATOMIC_MOVE);
      return summary;
    } finally {
      Files.deleteIfExists(draft);
    }
  }

  private void writeEnded(Path target) throws IOException {
    EndedExport.Summary done =
        replace(target, it -> new EndedExport(mesh.tasks(), kinds, it).write(after));
    for (Answers.Deletion it : done.deleted()) {
      mesh.console()
          .report(
              "mesh: the export may lack tasks%s that ended up to %s, because the mesh has deleted them; export more often, or keep them longer (mesh retention)"
                  .formatted(it.kind().map(" of kind '%s'"::formatted).orElse(""), it.upTo()));
    }
    mesh.print(
        summary().setAll(Wire.write(done)),
        "%s; to go on: --ended --after %s".formatted(exported(done.tasks()), done.cursor()));
  }

  private int writeOpen(FileChannel channel) throws IOException {
    OutputStream out = new BufferedOutputStream(Channels.newOutputStream(channel));
    TaskCalls tasks = mesh.tasks();
    ExportPlan plan = ExportPlan.read(mesh, kinds);
    ExportWriter writer = new ExportWriter(tasks, plan.level(), withFailed, out);
    writer.begin();
    int count = 0;
    for (ExportPlan.Part part : plan.parts()) {
      count += export(tasks, part, writer);
    }
    writer.end(count);
    out.flush();
    return count;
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
