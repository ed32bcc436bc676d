package dev.mesh.task.schedule.rules;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryReader.MalformedException;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.spec.Serial;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The stored form of events: a format version, and then a list of events, each with a byte for its
 * kind. A snapshot is the list of events that rebuilds a table. The form names no class.
 */
public final class ScheduleCodec {
  private static final int FORMAT = 1;

  private static final int DEFINED = 1;
  private static final int REMOVED = 2;
  private static final int PAUSED = 3;
  private static final int MOVED = 4;
  private static final int BEGUN = 5;
  private static final int ENDED = 6;
  private static final int ADOPTED = 7;
  private static final int TOOK_OVER = 8;

  private ScheduleCodec() {}

  public static byte[] encode(List<Event> events) {
    return new BinaryWriter(256).u8(FORMAT).list(events, ScheduleCodec::write).done().toArray();
  }

  /**
   * Decodes events.
   *
   * @throws MalformedException if this build cannot read them
   */
  public static List<Event> decode(byte[] stored) {
    return BinaryReader.readWhole(
        Bytes.wrap(stored),
        in -> {
          int format = in.u8();
          if (format != FORMAT) {
            throw unknown("format " + format);
          }
          return in.list(ScheduleCodec::readEvent);
        });
  }

  public static byte[] encodeTable(ScheduleTable table) {
    List<Event> events = new ArrayList<>();
    table.after("").forEach(entry -> events.add(new Event.Adopted(entry)));
    if (table.hasTakenOver()) {
      events.add(new Event.TookOver());
    }
    return encode(events);
  }

  public static ScheduleTable decodeTable(byte[] stored) {
    ScheduleTable table = new ScheduleTable();
    decode(stored).forEach(table::apply);
    return table;
  }

  private static void write(Event event, BinaryWriter out) {
    switch (event) {
      case Event.Defined it -> {
        writeDefinition(it.definition(), out.u8(DEFINED).text(it.name()));
        writeCursor(it.cursor(), out);
      }
      case Event.Removed it -> out.u8(REMOVED).text(it.name());
      case Event.Paused it -> out.u8(PAUSED).text(it.name()).flag(it.paused());
      case Event.Moved it -> writeCursor(it.cursor(), out.u8(MOVED).text(it.name()));
      case Event.Begun it -> writeRun(it.run(), out.u8(BEGUN).text(it.name()));
      case Event.Ended it -> writeRun(it.run(), out.u8(ENDED).text(it.name()));
      case Event.Adopted it -> writeEntry(it.entry(), out.u8(ADOPTED));
      case Event.TookOver _ -> out.u8(TOOK_OVER);
    }
  }

  private static Event readEvent(BinaryReader in) {
    int kind = in.u8();
    return switch (kind) {
      case DEFINED -> new Event.Defined(in.text(), readDefinition(in), readCursor(in));
      case REMOVED -> new Event.Removed(in.text());
      case PAUSED -> new Event.Paused(in.text(), in.flag());
      case MOVED -> new Event.Moved(in.text(), readCursor(in));
      case BEGUN -> new Event.Begun(in.text(), readRun(in));
      case ENDED -> new Event.Ended(in.text(), readRun(in));
      case ADOPTED -> new Event.Adopted(readEntry(in));
      case TOOK_OVER -> new Event.TookOver();
      default -> throw unknown("kind " + kind);
    };
  }

  private static void writeEntry(Entry entry, BinaryWriter out) {
    writeDefinition(entry.definition(), out.text(entry.name()));
    writeCursor(entry.cursor(), out);
    out.flag(entry.paused())
        .list(entry.pending(), (pending, to) -> writePending(pending, entry.definition(), to))
        .list(entry.ended(), ScheduleCodec::writeRun)
        .optionalText(entry.lastTask());
  }

  private static Entry readEntry(BinaryReader in) {
    String name = in.text();
    Definition definition = readDefinition(in);
    return new Entry(
        name,
        definition,
        readCursor(in),
        in.flag(),
        in.list(from -> readPending(from, definition)),
        in.list(ScheduleCodec::readRun),
        in.optionalText());
  }

  /** Writes the run's definition only if the schedule has been replaced since. */
  private static void writePending(Entry.Pending pending, Definition current, BinaryWriter out) {
    writeRun(pending.run(), out);
    out.optional(
        Optional.of(pending.definition()).filter(it -> !it.equals(current)),
        ScheduleCodec::writeDefinition);
  }

  private static Entry.Pending readPending(BinaryReader in, Definition current) {
    return new Entry.Pending(
        readRun(in), in.optional(ScheduleCodec::readDefinition).orElse(current));
  }

  private static void writeDefinition(Definition it, BinaryWriter out) {
    out.text(it.when()).text(it.zone()).constant(it.missed()).flag(it.skipsOverlap());
    out.bytes(it.job());
  }

  /** Copies the job, because a slice would keep the whole snapshot in the heap. */
  private static Definition readDefinition(BinaryReader in) {
    return new Definition(
        in.text(),
        in.text().intern(),
        in.constant(Definition.Missed.values()),
        in.flag(),
        Bytes.wrap(in.bytes().toArray()));
  }

  private static void writeCursor(Cursor it, BinaryWriter out) {
    writeSpan(it.run(), out.i64(it.next()).i64(it.movedAt()));
    writeSpan(it.runBefore(), out);
    writeSpan(it.rewind().run(), out.i64(it.rewind().movedAt()));
    out.i32(it.rewind().count());
  }

  private static Cursor readCursor(BinaryReader in) {
    return new Cursor(
        in.i64(),
        in.i64(),
        readSpan(in),
        readSpan(in),
        new Cursor.Rewind(in.i64(), readSpan(in), in.i32()));
  }

  private static void writeSpan(Span it, BinaryWriter out) {
    out.i64(it.first()).i64(it.last());
  }

  private static Span readSpan(BinaryReader in) {
    return new Span(in.i64(), in.i64());
  }

  private static void writeRun(Run it, BinaryWriter out) {
    out.i64(it.time())
        .text(it.key().isEmpty() ? it.suffix() : it.suffix() + Serial.MARK + it.key())
        .constant(it.outcome())
        .text(it.error());
  }

  /** Shares the texts, which are nearly always empty. */
  private static Run readRun(BinaryReader in) {
    long time = in.i64();
    String[] suffixAndKey = in.text().split(String.valueOf(Serial.MARK), 2);
    return new Run(
        time,
        suffixAndKey[0].intern(),
        in.constant(Run.Outcome.values()),
        in.text().intern(),
        suffixAndKey.length == 1 ? "" : suffixAndKey[1]);
  }

  private static MalformedException unknown(String what) {
    return new MalformedException(
        "the stored schedules have the unknown %s; run the version that wrote them"
            .formatted(what));
  }
}
