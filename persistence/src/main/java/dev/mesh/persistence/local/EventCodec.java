package dev.mesh.persistence.local;

import dev.mesh.persistence.store.Keyspace;
import dev.mesh.persistence.store.Records;
import dev.mesh.persistence.store.StoreException;
import dev.mesh.persistence.store.StoreReader;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.journal.Tagged;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;

/**
 * Reads and writes an event of a persistent actor as a record: payload, manifest, writer, time and
 * metadata. Persistence id and sequence number are in the key. The tags of a {@link Tagged} event
 * are dropped, as this journal has no queries. Thread-safe.
 */
final class EventCodec {
  private static final int VERSION = 1;

  private final Serialization serialization;

  EventCodec(ActorSystem system) {
    this.serialization = SerializationExtension.get(system);
  }

  /** Encodes an event. Passes on any exception from the event's serializer. */
  byte[] encode(PersistentRepr event) {
    Object value = event.payload() instanceof Tagged tagged ? tagged.payload() : event.payload();
    SerializedValue payload = SerializedValue.of(serialization, value);
    SerializedValue metadata =
        event.metadata().isDefined()
            ? SerializedValue.of(serialization, event.metadata().get())
            : null;
    byte[] manifest = event.manifest().getBytes(StandardCharsets.UTF_8);
    byte[] writer = event.writerUuid().getBytes(StandardCharsets.UTF_8);
    int size =
        Long.BYTES
            + 2 * Integer.BYTES
            + manifest.length
            + writer.length
            + payload.size()
            + 1
            + (metadata == null ? 0 : metadata.size());
    ByteBuffer record = Records.begin(size).putLong(event.timestamp());
    record.putInt(manifest.length).put(manifest);
    record.putInt(writer.length).put(writer);
    payload.writeTo(record);
    record.put((byte) (metadata == null ? 0 : 1));
    if (metadata != null) {
      metadata.writeTo(record);
    }
    return Records.seal(VERSION, record);
  }

  /**
   * Decodes an event. Throws {@link StoreException} if the record is damaged, and passes on any
   * exception from the event's serializer.
   */
  PersistentRepr decode(String id, long number, byte[] key, byte[] record, StoreReader from) {
    ByteBuffer source = Records.open(record, VERSION, from, Keyspace.EVENTS, key);
    long timestamp = source.getLong();
    String manifest = text(source);
    String writer = text(source);
    Object payload = SerializedValue.read(serialization, source);
    PersistentRepr event =
        PersistentRepr.apply(payload, number, id, manifest, false, ActorRef.noSender(), writer)
            .withTimestamp(timestamp);
    return source.get() == 0
        ? event
        : event.withMetadata(SerializedValue.read(serialization, source));
  }

  private static String text(ByteBuffer source) {
    byte[] utf8 = new byte[source.getInt()];
    source.get(utf8);
    return new String(utf8, StandardCharsets.UTF_8);
  }
}
