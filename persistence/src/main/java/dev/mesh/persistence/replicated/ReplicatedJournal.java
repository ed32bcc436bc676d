package dev.mesh.persistence.replicated;

import dev.mesh.persistence.machine.journal.EventTag;
import dev.mesh.persistence.machine.journal.JournalAnswer;
import dev.mesh.persistence.machine.journal.JournalCommand;
import dev.mesh.persistence.machine.journal.JournalQuery;
import dev.mesh.persistence.machine.journal.JournalQuery.EventsPage;
import dev.mesh.protocols.Bytes;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.apache.pekko.persistence.AtomicWrite;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.journal.Tagged;
import org.apache.pekko.persistence.journal.japi.AsyncWriteJournal;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;
import scala.concurrent.Future;
import scala.jdk.javaapi.CollectionConverters;
import scala.jdk.javaapi.FutureConverters;

/**
 * The Pekko Persistence journal {@code mesh.persistence.replicated.journal}. A write is
 * acknowledged when it is on disk at a majority of the group's replicas. The recovery of a
 * persistent actor fences all earlier writers of its persistence id: their writes fail from then
 * on.
 *
 * <p>If an event cannot be serialized or is too large, only the atomic write that contains the
 * event is rejected. Any other problem is a failure, which stops the persistent actor.
 */
public final class ReplicatedJournal extends AsyncWriteJournal {
  private static final int PAGE_BYTES = 192 * 1024;

  /** The maximum number of persistent actors in {@link #rejectedEvents}. */
  private static final int MAX_REJECTED = 10_000;

  private final JournalClient client;
  private final Executor dispatcher;
  private final Serialization serialization;
  private final RejectedEvents rejectedEvents = new RejectedEvents(MAX_REJECTED);

  /** Called by Pekko. */
  public ReplicatedJournal() {
    client = new JournalClient(context().system());
    dispatcher = context().dispatcher();
    serialization = SerializationExtension.get(context().system());
  }

  @Override
  public Future<Iterable<Optional<Exception>>> doAsyncWriteMessages(
      Iterable<AtomicWrite> messages) {
    List<Optional<Exception>> answers = new ArrayList<>();
    AppendBatch batch = null;
    for (AtomicWrite write : messages) {
      if (batch == null) {
        batch = newBatch(write);
      }
      answers.add(add(write, batch));
    }
    String id = batch.persistenceId();
    batch.trailingRejections().ifPresent(range -> rejectedEvents.put(id, range));
    CompletionStage<?> written = CompletableFuture.completedStage(null);
    for (AppendBatch.Append append : batch.appends()) {
      written = written.thenCompose(before -> append(append));
    }
    return FutureConverters.asScala(written.thenApply(done -> answers));
  }

  private AppendBatch newBatch(AtomicWrite first) {
    String id = first.persistenceId();
    String writer = first.payload().head().writerUuid();
    long firstSeqNr =
        rejectedEvents
            .remove(id)
            .filter(range -> range.writer().equals(writer))
            .filter(range -> range.lastSeqNr() + 1 == first.lowestSequenceNr())
            .map(RejectedEvents.Range::firstSeqNr)
            .orElse(first.lowestSequenceNr());
    AppendBatch batch = new AppendBatch(id, writer, firstSeqNr, client.maxCommandBytes());
    batch.addPlaceholders(Math.toIntExact(first.lowestSequenceNr() - firstSeqNr));
    return batch;
  }

  /** Adds an atomic write to the batch. Returns the reason if the write is rejected. */
  private Optional<Exception> add(AtomicWrite write, AppendBatch batch) {
    try {
      List<Bytes> rows = new ArrayList<>(write.size());
      List<EventTag> tags = new ArrayList<>();
      long nowMillis = client.nowMillis();
      for (PersistentRepr event : CollectionConverters.asJava(write.payload())) {
        if (event.payload() instanceof Tagged tagged) {
          CollectionConverters.asJava(tagged.tags())
              .forEach(tag -> tags.add(new EventTag(rows.size(), tag)));
        }
        rows.add(EventRow.of(serialized(event, nowMillis)));
      }
      batch.add(rows, tags);
      return Optional.empty();
    } catch (Exception e) { // serializers of the application can throw anything
      batch.addPlaceholders(write.size());
      return Optional.of(e);
    }
  }

  private byte[] serialized(PersistentRepr event, long nowMillis) {
    PersistentRepr stored =
        event.payload() instanceof Tagged tagged ? event.withPayload(tagged.payload()) : event;
    return serialization
        .serialize(stored.timestamp() > 0 ? stored : stored.withTimestamp(nowMillis))
        .get();
  }

  private CompletionStage<JournalAnswer> append(AppendBatch.Append append) {
    return client.change(append.persistenceId(), append::toCommand);
  }

  @Override
  public Future<Void> doAsyncDeleteMessagesTo(String persistenceId, long toSequenceNr) {
    return FutureConverters.asScala(
        client
            .change(
                persistenceId,
                epoch -> new JournalCommand.DeleteTo(persistenceId, epoch, toSequenceNr))
            .thenApply(done -> null));
  }

  @Override
  public Future<Long> doAsyncReadHighestSequenceNr(String persistenceId, long fromSequenceNr) {
    rejectedEvents.remove(persistenceId);
    return FutureConverters.asScala(
        client.beginRecovery(persistenceId).thenApply(JournalAnswer::highestSeqNr));
  }

  @Override
  public Future<Void> doAsyncReplayMessages(
      String persistenceId,
      long fromSequenceNr,
      long toSequenceNr,
      long max,
      Consumer<PersistentRepr> replayCallback) {
    Replay replay = new Replay(persistenceId, toSequenceNr, max, replayCallback);
    return FutureConverters.asScala(replay.from(Math.max(1, fromSequenceNr), true));
  }

  /** Replays the events of one persistent actor page by page and checks that none is missing. */
  private final class Replay {
    private final String id;
    private final long toSeqNr;
    private final Consumer<PersistentRepr> callback;
    private long left;

    Replay(String id, long toSeqNr, long max, Consumer<PersistentRepr> callback) {
      this.id = id;
      this.toSeqNr = toSeqNr;
      this.left = max;
      this.callback = callback;
    }

    /** Reads the next page. Only the first page may skip deleted events. */
    CompletionStage<Void> from(long seqNr, boolean first) {
      if (left == 0 || seqNr > toSeqNr) {
        return CompletableFuture.completedStage(null);
      }
      return client
          .query(id, new JournalQuery.Replay(id, seqNr, toSeqNr, PAGE_BYTES))
          .thenComposeAsync(page -> take(seqNr, first, EventsPage.decode(page)), dispatcher);
    }

    private CompletionStage<Void> take(long seqNr, boolean first, EventsPage page) {
      if (page.deletedTo() >= toSeqNr && first) {
        return CompletableFuture.completedStage(null);
      }
      if (page.rows().isEmpty() || (page.firstSeqNr() != seqNr && !first)) {
        throw new JournalRefusedException(
            ("event %d of '%s' was deleted during its replay (deleted up to %d of %d);"
                    + " recover the actor again")
                .formatted(seqNr, id, page.deletedTo(), page.highestSeqNr()));
      }
      for (Bytes row : page.rows()) {
        if (left > 0 && !EventRow.isPlaceholder(row)) {
          callback.accept(
              serialization.deserialize(EventRow.event(row), PersistentRepr.class).get());
          left--;
        }
      }
      return from(page.firstSeqNr() + page.rows().size(), false);
    }
  }
}
