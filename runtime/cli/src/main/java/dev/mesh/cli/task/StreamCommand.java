package dev.mesh.cli.task;

import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.ClientOptions;
import dev.mesh.cli.client.Console;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.client.Terminal;
import dev.mesh.client.Reply;
import dev.mesh.client.WorkflowCalls;
import dev.mesh.protocols.Bytes;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.Tasks;
import dev.mesh.task.data.StreamItem;
import dev.mesh.task.transfer.WholeCharacters;
import java.io.ByteArrayOutputStream;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mesh stream}: prints the chunks that a task emits. */
@Command(
    name = "stream",
    description =
        "Print what a task's handler emits, from the first chunk until the task ends. Exit code 0: completed, 1: failed, cancelled or expired.")
public final class StreamCommand implements Callable<Integer> {
  private static final Duration POLL = Duration.ofSeconds(20);

  /**
   * The most pages that are held back at the start, and the most bytes that are remembered. Both
   * exceed what a task keeps.
   */
  private static final int MAX_HELD_PAGES = 40;

  private static final int MAX_BYTES = 5 << 20;
  private static final int BYTES_PER_CHUNK = 24;

  @Mixin private ClientOptions mesh;

  @Parameters(paramLabel = "ID", description = "The task's id.")
  private String id;

  @Option(names = "--step", description = "Print only the chunks of this step.")
  private String step;

  @Option(
      names = "--after",
      paramLabel = "NUMBER",
      description = "Begin after this event; --json shows the numbers.")
  private long after;

  @Option(
      names = "--patience",
      paramLabel = "DURATION",
      defaultValue = "60s",
      description = "How long to retry when no peer or no quorum answers any more (60s).")
  private Duration patience;

  /** The latest chunks that no reset has withdrawn. */
  private final Deque<StreamItem> chunks = new ArrayDeque<>();

  private long bytes;

  /** The number up to which the chunks are printed. */
  private long printed;

  @Override
  public Integer call() {
    WorkflowCalls patient = new WorkflowCalls(mesh.client(patience));
    Reply<Tasks.StreamPage> answer =
        new WorkflowCalls(mesh.tasks()).stream(id, after, Duration.ZERO);
    boolean isLive = false;
    for (long pages = 1; ; pages++) {
      Tasks.StreamPage page = answer.value();
      // The stored pages are printed together, because a later one may withdraw chunks.
      isLive |= page.last() == after || page.end().isPresent() || pages == MAX_HELD_PAGES;
      if (page.hasGap()) {
        reportGap(page);
      }
      after = page.last();
      take(answer);
      if (isLive) {
        printNewChunks(page.end().isPresent());
      }
      if (mesh.console().isClosed()) {
        return ExitCode.FAILED;
      } else if (page.end().isPresent()) {
        return end(page.end().get());
      }
      answer = patient.stream(id, after, isLive ? POLL : Duration.ZERO);
    }
  }

  private void reportGap(Tasks.StreamPage page) {
    mesh.printIfJson(Console.MAPPER.createObjectNode().put("type", "gap"));
    mesh.console()
        .report(
            page.last() < after
                ? "mesh: the stream has no event %d, so it is read from its beginning"
                    .formatted(after)
                : "mesh: some chunks are missing, because the task keeps only its latest ones");
  }

  private void take(Reply<Tasks.StreamPage> page) {
    List<StreamItem> events = page.value().events();
    for (int i = 0; i < events.size(); i++) {
      StreamItem event = events.get(i);
      if (step != null && !step.equals(event.step())) {
        continue;
      }
      if (mesh.json()) {
        mesh.console().print(page.json().path("events").get(i));
      } else if (event.isReset()) {
        withdraw(event);
      } else {
        chunks.add(event);
        bytes += sizeOf(event);
      }
    }
  }

  private void withdraw(StreamItem reset) {
    boolean isPrinted =
        chunks.stream().anyMatch(it -> it.number() <= printed && reset.withdraws(it));
    chunks.removeIf(reset::withdraws);
    bytes = chunks.stream().mapToLong(StreamCommand::sizeOf).sum();
    String note =
        "mesh: %s runs again or is given up, and withdraws its text"
            .formatted(reset.step().isEmpty() ? "the handler" : "step " + reset.step());
    if (isPrinted && Terminal.isStdout()) {
      mesh.console().printOnNewPage(note);
      printed = 0;
    } else if (isPrinted) {
      mesh.console().report(note + "; read the stream again for an output without that text");
    }
  }

  private void printNewChunks(boolean isEnd) {
    ByteArrayOutputStream text = new ByteArrayOutputStream();
    WholeCharacters characters = new WholeCharacters();
    for (StreamItem chunk : chunks) {
      byte[] whole = characters.of(chunk);
      if (chunk.number() > printed) {
        text.writeBytes(whole);
      }
    }
    if (isEnd) {
      text.writeBytes(characters.rest());
    }
    mesh.console().printPart(Bytes.wrap(text.toByteArray()));
    printed = after;
    while (bytes > MAX_BYTES) {
      bytes -= sizeOf(chunks.remove());
    }
  }

  private static long sizeOf(StreamItem chunk) {
    return (long) BYTES_PER_CHUNK + chunk.step().length() + chunk.data().length();
  }

  private int end(TaskStatus status) {
    mesh.printIfJson(
        Console.MAPPER.createObjectNode().put("type", "end").put("status", status.text()));
    if (Terminal.isStdout() && !chunks.isEmpty() && !chunks.getLast().text().endsWith("\n")) {
      mesh.console().print("");
    }
    if (step != null && chunks.isEmpty() && !mesh.json()) {
      mesh.console()
          .report(
              "mesh: no chunk came from step '%s'; 'mesh history' names the steps".formatted(step));
    }
    if (status != TaskStatus.COMPLETED) {
      throw new CliException(
          ExitCode.FAILED, "task %s has ended as %s".formatted(id, status.text()));
    }
    return ExitCode.DONE;
  }
}
