package dev.mesh.persistence.replicated;

import dev.mesh.persistence.machine.journal.JournalCommand;
import dev.mesh.protocols.Bytes;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/**
 * Turns one write of a persistent actor into as few appends as possible. An append is at most as
 * large as the largest command that a group accepts, and never splits an atomic write. Not
 * thread-safe.
 */
final class AppendBatch {
  /** The size of a command without its events, persistence id and writer id, rounded up. */
  private static final int OVERHEAD_BYTES = 256;

  /** The consecutive rows of one append. */
  record Append(String persistenceId, String writer, long firstSeqNr, List<Bytes> rows) {
    JournalCommand toCommand(long epoch) {
      return JournalCommand.Append.of(persistenceId, epoch, writer, firstSeqNr, rows);
    }
  }

  private final String persistenceId;
  private final String writer;
  private final int maxBytes;
  private final List<Append> appends = new ArrayList<>();
  private long nextSeqNr;

  /**
   * The number of placeholders for rejected events (see {@link EventRow}) that are not yet in an
   * append. They are stored only when an event follows.
   */
  private int placeholders;

  private int lastAppendBytes;

  AppendBatch(String persistenceId, String writer, long firstSeqNr, int maxCommandBytes) {
    this.persistenceId = persistenceId;
    this.writer = writer;
    this.nextSeqNr = firstSeqNr;
    this.maxBytes =
        maxCommandBytes - OVERHEAD_BYTES - 4 * (persistenceId.length() + writer.length());
  }

  String persistenceId() {
    return persistenceId;
  }

  /** Marks the next {@code count} sequence numbers as used by rejected events. */
  void addPlaceholders(int count) {
    placeholders += count;
  }

  /**
   * Adds the events of an atomic write.
   *
   * @throws IllegalArgumentException if the events do not fit into one command
   */
  void add(List<Bytes> events) {
    int size = size(events) + placeholders * size(List.of(EventRow.PLACEHOLDER));
    if (size > maxBytes) {
      long first = nextSeqNr + placeholders;
      throw new IllegalArgumentException(
          ("events %d to %d of '%s' take %d bytes, more than %d;"
                  + " persist less at once or raise mesh.replication.max-command-bytes")
              .formatted(first, first + events.size() - 1, persistenceId, size, maxBytes));
    }
    if (appends.isEmpty() || lastAppendBytes + size > maxBytes) {
      appends.add(new Append(persistenceId, writer, nextSeqNr, new ArrayList<>()));
      lastAppendBytes = 0;
    }
    List<Bytes> rows = appends.get(appends.size() - 1).rows();
    rows.addAll(Collections.nCopies(placeholders, EventRow.PLACEHOLDER));
    rows.addAll(events);
    lastAppendBytes += size;
    nextSeqNr += placeholders + events.size();
    placeholders = 0;
  }

  List<Append> appends() {
    return appends;
  }

  /**
   * Returns the rejected events at the end of the write. They are not part of any append, because
   * no accepted event follows them.
   */
  Optional<RejectedEvents.Range> trailingRejections() {
    return placeholders == 0
        ? Optional.empty()
        : Optional.of(new RejectedEvents.Range(writer, nextSeqNr, nextSeqNr + placeholders - 1));
  }

  private static int size(List<Bytes> rows) {
    int size = 0;
    for (Bytes row : rows) {
      size += Integer.BYTES + row.length();
    }
    return size;
  }
}
