package dev.mesh.task.schedule.service;

import dev.mesh.task.schedule.rules.Event;
import dev.mesh.task.schedule.rules.ScheduleCodec;
import dev.mesh.task.schedule.rules.ScheduleTable;
import java.util.List;
import org.apache.pekko.persistence.typed.EventAdapter;
import org.apache.pekko.persistence.typed.EventSeq;
import org.apache.pekko.persistence.typed.SnapshotAdapter;

/**
 * Hands events and snapshots to Pekko as bytes, so that the application's serializers have no say.
 * The adapters run in the actor, which therefore can change its table in place.
 */
final class JournalForms {
  private JournalForms() {}

  /** Stores the events of one decision as one event of the journal. */
  static final class Events extends EventAdapter<List<Event>, byte[]> {
    @Override
    public byte[] toJournal(List<Event> events) {
      return ScheduleCodec.encode(events);
    }

    @Override
    public String manifest(List<Event> events) {
      return "";
    }

    @Override
    public EventSeq<List<Event>> fromJournal(byte[] stored, String manifest) {
      return EventSeq.single(ScheduleCodec.decode(stored));
    }
  }

  static final class Snapshots implements SnapshotAdapter<ScheduleTable> {
    @Override
    public Object toJournal(ScheduleTable table) {
      return ScheduleCodec.encodeTable(table);
    }

    @Override
    public ScheduleTable fromJournal(Object stored) {
      return ScheduleCodec.decodeTable((byte[]) stored);
    }
  }
}
