package dev.mesh.persistence.local;

import dev.mesh.persistence.store.Store;
import dev.mesh.persistence.store.StoreExtension;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.apache.pekko.persistence.AtomicWrite;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.journal.japi.AsyncWriteJournal;
import scala.concurrent.Future;
import scala.jdk.javaapi.CollectionConverters;
import scala.jdk.javaapi.FutureConverters;

/**
 * {@code mesh.persistence.local.journal}: a Pekko Persistence journal in the peer's {@link Store}.
 * A write starts when the store has room for it, and is acknowledged once it is synced. If an event
 * cannot be serialized, only the atomic write that contains the event is rejected. Any other error
 * fails the write, which stops the persistent actor.
 */
public final class LocalJournal extends AsyncWriteJournal {
  /** The dispatcher for the blocking reads of this journal and of {@link LocalSnapshotStore}. */
  static final String READ_DISPATCHER = "mesh.persistence.local.replay-dispatcher";

  private final StoreExtension extension;
  private final EventCodec codec;
  private final Executor readDispatcher;

  /** Called by Pekko. */
  public LocalJournal() {
    extension = StoreExtension.get(context().system());
    codec = new EventCodec(context().system());
    readDispatcher = context().system().dispatchers().lookup(READ_DISPATCHER);
  }

  @Override
  public Future<Iterable<Optional<Exception>>> doAsyncWriteMessages(
      Iterable<AtomicWrite> messages) {
    List<EventLog.Run> runs = new ArrayList<>();
    List<Optional<Exception>> answers = new ArrayList<>();
    String id = null;
    for (AtomicWrite write : messages) {
      if (id != null && !id.equals(write.persistenceId())) {
        throw new IllegalArgumentException(
            "one write has events of '%s' and of '%s'".formatted(id, write.persistenceId()));
      }
      id = write.persistenceId();
      answers.add(encode(write, runs));
    }
    String writer = id;
    Store store = extension.store();
    return FutureConverters.asScala(
        store
            .whenRoom()
            .thenCompose(room -> EventLog.of(store).append(writer, runs))
            .<Iterable<Optional<Exception>>>thenApply(done -> answers));
  }

  /**
   * Adds the records of an atomic write to {@code runs}. Returns the reason if the write is
   * rejected.
   */
  private Optional<Exception> encode(AtomicWrite write, List<EventLog.Run> runs) {
    long first = write.lowestSequenceNr();
    long last = write.highestSequenceNr();
    try {
      List<byte[]> records = new ArrayList<>(write.size());
      for (PersistentRepr event : CollectionConverters.asJava(write.payload())) {
        records.add(codec.encode(event));
      }
      runs.add(new EventLog.Run(first, last, records));
      return Optional.empty();
    } catch (Exception e) { // any exception of an application's serializer
      runs.add(new EventLog.Run(first, last, List.of()));
      return Optional.of(e);
    }
  }

  @Override
  public Future<Void> doAsyncDeleteMessagesTo(String persistenceId, long toSequenceNr) {
    return FutureConverters.asScala(
        EventLog.of(extension.store()).deleteTo(persistenceId, toSequenceNr));
  }

  @Override
  public Future<Void> doAsyncReplayMessages(
      String persistenceId,
      long fromSequenceNr,
      long toSequenceNr,
      long max,
      Consumer<PersistentRepr> replayCallback) {
    Store store = extension.store();
    CompletionStage<Void> replayed =
        CompletableFuture.runAsync(
            () ->
                EventLog.of(store)
                    .replay(
                        persistenceId,
                        fromSequenceNr,
                        toSequenceNr,
                        max,
                        (number, key, record) ->
                            replayCallback.accept(
                                codec.decode(persistenceId, number, key, record, store))),
            readDispatcher);
    return FutureConverters.asScala(replayed);
  }

  @Override
  public Future<Long> doAsyncReadHighestSequenceNr(String persistenceId, long fromSequenceNr) {
    Store store = extension.store();
    // Earlier writes of this id may still wait for room in the queue; whenRoom() runs them first.
    return FutureConverters.asScala(
        store.whenRoom().thenCompose(room -> EventLog.of(store).highest(persistenceId)));
  }
}
