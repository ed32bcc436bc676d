package dev.mesh.persistence.local;

import dev.mesh.persistence.store.Store;
import dev.mesh.persistence.store.StoreExtension;
import dev.mesh.persistence.store.StoreReader;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.apache.pekko.persistence.SnapshotMetadata;
import org.apache.pekko.persistence.SnapshotSelectionCriteria;
import org.apache.pekko.persistence.snapshot.japi.SnapshotStore;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;
import scala.concurrent.Future;
import scala.jdk.javaapi.FutureConverters;

/**
 * {@code mesh.persistence.local.snapshot-store}: a Pekko Persistence snapshot store in the peer's
 * {@link Store}. Acknowledges saves and deletions once they are synced. All work runs on {@link
 * LocalJournal#READ_DISPATCHER}, because the work blocks on the disk.
 */
public final class LocalSnapshotStore extends SnapshotStore {
  private final StoreExtension extension;
  private final Serialization serialization;
  private final Executor readDispatcher;

  /** Called by Pekko. */
  public LocalSnapshotStore() {
    extension = StoreExtension.get(context().system());
    serialization = SerializationExtension.get(context().system());
    readDispatcher = context().system().dispatchers().lookup(LocalJournal.READ_DISPATCHER);
  }

  @Override
  public Future<Optional<SelectedSnapshot>> doLoadAsync(
      String persistenceId, SnapshotSelectionCriteria criteria) {
    return blocking(() -> CompletableFuture.completedStage(load(persistenceId, criteria)));
  }

  private Optional<SelectedSnapshot> load(String id, SnapshotSelectionCriteria criteria) {
    SnapshotRecords records = records();
    try (StoreReader.View view = extension.store().view()) {
      return records.heads(view, id, criteria.minSequenceNr(), criteria.maxSequenceNr()).stream()
          .map(head -> metadata(id, head))
          .filter(criteria::matches)
          .reduce((older, newer) -> newer)
          .map(found -> {
            ByteBuffer body = ByteBuffer.wrap(records.body(view, id, found.sequenceNr()));
            return SelectedSnapshot.create(found, SerializedValue.read(serialization, body));
          });
    }
  }

  @Override
  public Future<Void> doSaveAsync(SnapshotMetadata metadata, Object snapshot) {
    return blocking(() -> {
      SerializedValue payload = SerializedValue.of(serialization, snapshot);
      ByteBuffer body = ByteBuffer.allocate(payload.size());
      payload.writeTo(body);
      return extension
          .store()
          .whenRoom()
          .thenCompose(room ->
              records()
                  .save(
                      metadata.persistenceId(),
                      metadata.sequenceNr(),
                      head(metadata),
                      body.array()));
    });
  }

  @Override
  public Future<Void> doDeleteAsync(SnapshotMetadata metadata) {
    String id = metadata.persistenceId();
    long number = metadata.sequenceNr();
    long timestamp = metadata.timestamp(); // 0 matches any timestamp
    return blocking(() ->
        records()
            .delete(
                id,
                number,
                number,
                head -> timestamp == 0 || metadata(id, head).timestamp() == timestamp));
  }

  @Override
  public Future<Void> doDeleteAsync(String persistenceId, SnapshotSelectionCriteria criteria) {
    return blocking(() ->
        records()
            .delete(
                persistenceId,
                criteria.minSequenceNr(),
                criteria.maxSequenceNr(),
                head -> criteria.matches(metadata(persistenceId, head))));
  }

  private ByteBuffer head(SnapshotMetadata metadata) {
    if (metadata.metadata().isEmpty()) {
      return ByteBuffer.allocate(Long.BYTES + 1).putLong(metadata.timestamp()).put((byte) 0).flip();
    }
    SerializedValue more = SerializedValue.of(serialization, metadata.metadata().get());
    ByteBuffer head = ByteBuffer.allocate(Long.BYTES + 1 + more.size());
    head.putLong(metadata.timestamp()).put((byte) 1);
    more.writeTo(head);
    return head.flip();
  }

  private SnapshotMetadata metadata(String id, SnapshotRecords.Head head) {
    ByteBuffer content = head.content().duplicate();
    SnapshotMetadata metadata = new SnapshotMetadata(id, head.number(), content.getLong());
    return content.get() == 0
        ? metadata
        : metadata.withMetadata(SerializedValue.read(serialization, content));
  }

  private SnapshotRecords records() {
    return new SnapshotRecords(extension.store());
  }

  private <T> Future<T> blocking(Supplier<CompletionStage<T>> work) {
    return FutureConverters.asScala(
        CompletableFuture.supplyAsync(work, readDispatcher).thenCompose(stage -> stage));
  }
}
