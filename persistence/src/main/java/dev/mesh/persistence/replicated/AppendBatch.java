package dev.mesh.persistence.replicated;

import dev.mesh.persistence.machine.journal.EventTag;
import dev.mesh.persistence.machine.journal.JournalCommand;
import dev.mesh.persistence.machine.journal.StateNames;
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

  /** The size of a tag's row without the tag and the persistence id, rounded up. */
  private static final int TAG_OVERHEAD_BYTES = 32;

  /** The consecutive rows of one append. */
  record Append(
      String persistenceId, String writer, long firstSeqNr, List<Bytes> rows, List<EventTag> tags) {
    JournalCommand toCommand(long epoch) {
      return JournalCommand.Append.of(persistenceId, epoch, writer, firstSeqNr, rows, tags);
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

  private long lastAppendBytes;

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
   * @param tags the tags, with their positions in {@code events}
   * @throws IllegalArgumentException if the events do not fit into one command, or a tag is invalid
   */
  void add(List<Bytes> events, List<EventTag> tags) {
    long size =
        weigh(tags) + size(events) + (long) placeholders * size(List.of(EventRow.PLACEHOLDER));
    if (size > maxBytes) {
      long first = nextSeqNr + placeholders;
      throw new IllegalArgumentException(
          ("events %d to %d of '%s' take %d bytes, more than %d;"
                  + " persist less at once or raise mesh.replication.max-command-bytes")
              .formatted(first, first + events.size() - 1, persistenceId, size, maxBytes));
    }
    if (appends.isEmpty() || lastAppendBytes + size > maxBytes) {
      appends.add(
          new Append(persistenceId, writer, nextSeqNr, new ArrayList<>(), new ArrayList<>()));
      lastAppendBytes = 0;
    }
    Append append = appends.get(appends.size() - 1);
    List<Bytes> rows = append.rows();
    rows.addAll(Collections.nCopies(placeholders, EventRow.PLACEHOLDER));
    for (EventTag tag : tags) {
      append.tags().add(new EventTag(rows.size() + tag.position(), tag.name()));
    }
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

  /** Returns the bytes that tags add to the store. Each tag has a row with the persistence id. */
  private long weigh(List<EventTag> tags) {
    long size = 0;
    for (EventTag tag : tags) {
      if (StateNames.isOfState(tag.name())) {
        throw new IllegalArgumentException(
            "the tag '%s' begins with %s, which the mesh reserves; choose another tag"
                .formatted(tag.name(), StateNames.PREFIX));
      }
      size += TAG_OVERHEAD_BYTES + EventTag.checkedLength(tag.name()) + persistenceId.length();
    }
    return size;
  }

  private static int size(List<Bytes> rows) {
    int size = 0;
    for (Bytes row : rows) {
      size += Integer.BYTES + row.length();
    }
    return size;
  }
}
