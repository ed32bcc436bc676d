package dev.mesh.protocols.tasks.values;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.Requests;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.table.TaskRow;
import dev.mesh.protocols.tasks.values.Streams.Channel;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The answers of a task to its senders. An event is named after the entry with the id of its
 * signal. Unless it is a reply, the prefix of its kind comes first.
 */
public final class ReplyLog {
  private static final List<EntryKind> ANSWERS =
      List.of(EntryKind.REPLY, EntryKind.REJECTED, EntryKind.ASIDE);

  /** A reply, or the reason of a {@link EntryKind#REJECTED} or an {@link EntryKind#ASIDE}. */
  public record Reply(EntryKind kind, Bytes value) {}

  private final Streams streams;

  ReplyLog(Streams streams) {
    this.streams = streams;
  }

  /** Adds the answer in a command, if it is a new one. */
  void follow(TaskRow task, StepCommand.Store command) {
    History history = task.record().history();
    EntryKind kind = command.kind();
    if (ANSWERS.contains(kind) && !history.has(command.name())) {
      Requests.sentOf(history, kind.subjectOf(command.name()))
          .ifPresent(sent ->
              add(task, kind == EntryKind.REPLY ? sent : kind.entry(sent), command.value()));
    }
  }

  /** Takes back the answer to a signal that is queued again. */
  public void clear(TaskRow task, String sent) {
    add(task, EntryKind.CLEARED.entry(sent), Bytes.EMPTY);
  }

  /** Adds the answers of a clean-up to those of its stopped task, and returns their bytes. */
  public long takeOver(String cleanup, String task, String kind) {
    EventLog source = streams.find(cleanup, Channel.REPLIES).orElse(null);
    if (source == null) {
      return 0;
    }
    EventLog log = streams.open(task, Channel.REPLIES, kind);
    source
        .after(source.first() - 1, Integer.MAX_VALUE)
        .forEach(it -> log.append(it.step(), 0, it.data()));
    log.store();
    return source.bytes();
  }

  private void add(TaskRow task, String name, Bytes value) {
    EventLog log = streams.open(task.id(), Channel.REPLIES, task.kind());
    log.append(name, 0, value);
    log.store();
  }

  /** Returns the latest answer to the signal whose id is the entry {@code sent}. */
  public Optional<Reply> find(String task, String sent) {
    return streams
        .find(task, Channel.REPLIES)
        .flatMap(log ->
            log.latestOf(
                Set.of(
                    sent,
                    EntryKind.REJECTED.entry(sent),
                    EntryKind.ASIDE.entry(sent),
                    EntryKind.CLEARED.entry(sent))))
        .map(it ->
            new Reply(
                it.step().equals(sent) ? EntryKind.REPLY : EntryKind.of(it.step()), it.data()))
        .filter(it -> ANSWERS.contains(it.kind()));
  }
}
