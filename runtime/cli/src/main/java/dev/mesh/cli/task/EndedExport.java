package dev.mesh.cli.task;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.client.Reply;
import dev.mesh.client.StoredHistory;
import dev.mesh.client.TaskCalls;
import dev.mesh.client.WorkflowCalls;
import dev.mesh.task.TaskView;
import dev.mesh.task.json.Answers;
import dev.mesh.task.json.HistoryJson;
import dev.mesh.wire.JsonFields;
import dev.mesh.wire.Wire;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BinaryOperator;

/**
 * Writes the file of {@code mesh export --ended}: one line for each ended task, and a summary. It
 * holds one page of ids, one history and one large value at a time.
 */
final class EndedExport {

  /** The last line of the file. */
  record Summary(long tasks, String cursor, List<Answers.Deletion> deleted) {}

  private final TaskCalls tasks;
  private final List<String> kinds;
  private final FileChannel file;
  private final OutputStream out;

  /** The latest end among the deleted tasks, by kind; empty text stands for an unknown kind. */
  private final Map<String, Instant> deleted = new TreeMap<>();

  /**
   * @param kinds empty for all but the built-in kinds
   */
  EndedExport(TaskCalls tasks, List<String> kinds, FileChannel file) {
    this.tasks = tasks.withReferences();
    this.kinds = kinds;
    this.file = file;
    this.out = new BufferedOutputStream(Channels.newOutputStream(file));
  }

  Summary write(Optional<String> after) throws IOException {
    long count = 0;
    Answers.Ends page;
    Optional<String> cursor = after;
    do {
      page = new WorkflowCalls(tasks).ends(cursor, kinds);
      for (Answers.End end : page.tasks()) {
        count += isWanted(end.kind()) && add(end) ? 1 : 0;
      }
      page.deleted().forEach(it -> noteDeleted(it.kind().orElse(""), it.upTo()));
      cursor = Optional.of(page.cursor());
    } while (page.more());
    Summary summary = new Summary(count, page.cursor(), deletions());
    out.write(JsonFields.compact(Wire.write(summary)));
    out.write('\n');
    out.flush();
    return summary;
  }

  private boolean isWanted(String kind) {
    return !kinds.isEmpty() || !ExportPlan.isOfPeers(kind);
  }

  private void noteDeleted(String kind, Instant ended) {
    if (isWanted(kind)) {
      deleted.merge(kind, ended, BinaryOperator.maxBy(Comparator.naturalOrder()));
    }
  }

  private List<Answers.Deletion> deletions() {
    return deleted.entrySet().stream()
        .map(it ->
            new Answers.Deletion(
                Optional.of(it.getKey()).filter(kind -> !kind.isEmpty()), it.getValue()))
        .toList();
  }

  /** Writes a listed task, unless it is deleted, or has failed and gone on to another end. */
  private boolean add(Answers.End end) throws IOException {
    if (add(end.id(), end) || add(end.earlier(), end)) {
      return true;
    } else if (!end.failed() || find(end.id()).isEmpty()) {
      noteDeleted(end.kind(), end.ended());
    }
    return false;
  }

  /** Reads the task after its history, and so learns whether that history was the right one. */
  private boolean add(String id, Answers.End end) throws IOException {
    Optional<List<HistoryJson.Entry>> history = StoredHistory.unlessDropped(() -> historyOf(id));
    Optional<ObjectNode> task = find(id).filter(it -> hasEnd(it, end));
    long start = file.position();
    boolean isWritten =
        task.isPresent() && new EndedLine(tasks.values(), task.get(), history).writeTo(out);
    out.flush();
    if (!isWritten) {
      file.truncate(start);
    }
    return isWritten;
  }

  private List<HistoryJson.Entry> historyOf(String id) {
    List<HistoryJson.Entry> entries = new ArrayList<>();
    for (Optional<Integer> from = Optional.of(0); from.isPresent(); ) {
      HistoryJson page = new WorkflowCalls(tasks).history(id, from.get()).value();
      entries.addAll(page.entries());
      from = page.next();
    }
    return entries;
  }

  private Optional<ObjectNode> find(String id) {
    Optional<Reply<TaskView>> task = StoredHistory.unlessDropped(() -> tasks.get(id));
    if (task.filter(it -> it.value().stale()).isPresent()) {
      throw new CliException(
          ExitCode.FAILED,
          "no peer with a majority has answered for task '%s'; repeat the export".formatted(id));
    }
    return task.map(it -> (ObjectNode) it.json());
  }

  private static boolean hasEnd(JsonNode task, Answers.End end) {
    return TaskCalls.details(task).orElseThrow().times().ended().equals(Optional.of(end.ended()));
  }
}
