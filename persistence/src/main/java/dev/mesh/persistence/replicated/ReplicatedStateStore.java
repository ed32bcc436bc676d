package dev.mesh.persistence.replicated;

import com.typesafe.config.Config;
import dev.mesh.persistence.ReplicatedSettings;
import dev.mesh.persistence.Slices;
import dev.mesh.persistence.machine.journal.JournalAnswer;
import dev.mesh.persistence.machine.journal.JournalCommand;
import dev.mesh.persistence.machine.journal.StateNames;
import dev.mesh.protocols.Bytes;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.Done;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.japi.Pair;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.query.DeletedDurableState;
import org.apache.pekko.persistence.query.DurableStateChange;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.UpdatedDurableState;
import org.apache.pekko.persistence.query.javadsl.DurableStateStoreQuery;
import org.apache.pekko.persistence.query.typed.javadsl.DurableStateStoreBySliceQuery;
import org.apache.pekko.persistence.state.exception.DeleteRevisionException;
import org.apache.pekko.persistence.state.javadsl.DurableStateUpdateStore;
import org.apache.pekko.persistence.state.javadsl.GetObjectResult;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;
import org.apache.pekko.stream.javadsl.Source;

/**
 * The store {@code mesh.persistence.replicated.state} for Pekko's {@code DurableStateBehavior}. A
 * write is acknowledged when it is on disk at a majority of the group's replicas, and reads are
 * linearizable. A write must have the next revision, so the second of two writers fails.
 *
 * <p>A state is stored like an event, see {@link StateNames}. A deletion is a revision without a
 * value: revisions go on after it, and queries report it. Thread-safe.
 */
final class ReplicatedStateStore<A>
    implements DurableStateUpdateStore<A>,
        DurableStateStoreQuery<A>,
        DurableStateStoreBySliceQuery<A> {
  /** The manifest of a deletion. Part of the stored rows: must never change. */
  private static final String DELETED = "deleted";

  private final JournalClient client;
  private final EventPages pages;
  private final MergedEvents merged;
  private final Serialization serialization;

  ReplicatedStateStore(ActorSystem system) {
    Config query = system.settings().config().getConfig(ReplicatedReadJournal.IDENTIFIER);
    this.client = new JournalClient(system);
    this.pages = new EventPages(system, EventPages.PAGE_BYTES);
    this.merged =
        new MergedEvents(
            pages, new EventStreams(system, ReplicatedSettings.refreshInterval(query)));
    this.serialization = SerializationExtension.get(system);
  }

  @Override
  public CompletionStage<GetObjectResult<A>> getObject(String persistenceId) {
    return pages.deliver(
        pages
            .readState(persistenceId)
            .thenApply(page ->
                new GetObjectResult<>(
                    page.events().stream()
                        .map(EventPages.Event::event)
                        .filter(state -> !isDeletion(state))
                        .findFirst()
                        .map(this::valueOf),
                    page.last())));
  }

  /** Fails with {@link JournalRefusedException} if the revision is not the next one. */
  @Override
  public CompletionStage<Done> upsertObject(
      String persistenceId, long revision, A value, String tag) {
    PersistentRepr state = stateOf(persistenceId, revision, value, PersistentRepr.Undefined());
    return pages.deliver(replace(state, Optional.of(tag), JournalRefusedException::new));
  }

  /** Fails with {@link DeleteRevisionException} if the revision is not the next one. */
  @Override
  public CompletionStage<Done> deleteObject(String persistenceId, long revision) {
    return pages.deliver(delete(persistenceId, revision));
  }

  /** Deletes the revision that is stored now. Fails if another write comes in between. */
  @Override
  @SuppressWarnings("deprecation") // the interface requires this method
  public CompletionStage<Done> deleteObject(String persistenceId) {
    return pages.deliver(
        client
            .revisionOf(persistenceId)
            .thenCompose(revision ->
                revision == 0
                    ? CompletableFuture.completedStage(Done.done())
                    : delete(persistenceId, revision + 1)));
  }

  private CompletionStage<Done> delete(String persistenceId, long revision) {
    PersistentRepr deletion = stateOf(persistenceId, revision, new byte[0], DELETED);
    return replace(deletion, Optional.empty(), DeleteRevisionException::new);
  }

  private PersistentRepr stateOf(String id, long revision, Object value, String manifest) {
    return PersistentRepr.apply(
            value, revision, id, manifest, false, ActorRef.noSender(), PersistentRepr.Undefined())
        .withTimestamp(client.nowMillis());
  }

  private CompletionStage<Done> replace(
      PersistentRepr state, Optional<String> tag, Function<String, Exception> wrongRevision) {
    try {
      Bytes row = EventRow.of(serialization.serialize(state).get());
      return client
          .send(
              new JournalCommand.ReplaceState(
                  state.persistenceId(), state.sequenceNr(), UUID.randomUUID(), row, tag))
          .thenCompose(
              applied -> outcome(state, JournalAnswer.decode(applied.answer()), wrongRevision));
    } catch (Exception e) { // serializers of the application can throw anything
      return CompletableFuture.failedStage(e);
    }
  }

  private static CompletionStage<Done> outcome(
      PersistentRepr state, JournalAnswer answer, Function<String, Exception> wrongRevision) {
    if (answer.status() == JournalAnswer.Status.DONE) {
      return CompletableFuture.completedStage(Done.done());
    }
    String refused =
        "revision %d of '%s' was refused because "
            .formatted(state.sequenceNr(), state.persistenceId());
    return CompletableFuture.failedStage(
        answer.status() == JournalAnswer.Status.DAMAGED
            ? new JournalRefusedException(refused + "its id or tag is too long; shorten it")
            : wrongRevision.apply(
                "%srevision %d is stored; read the state again, or let the actor recover"
                    .formatted(refused, answer.highestSeqNr())));
  }

  @Override
  public Source<DurableStateChange<A>, NotUsed> changes(String tag, Offset offset) {
    return merged.live(byTag(tag), offset).map(this::changeOf);
  }

  @Override
  public Source<DurableStateChange<A>, NotUsed> currentChanges(String tag, Offset offset) {
    return merged.current(byTag(tag), offset).map(this::changeOf);
  }

  @Override
  public Source<DurableStateChange<A>, NotUsed> changesBySlices(
      String entityType, int minSlice, int maxSlice, Offset offset) {
    return merged.live(bySlices(entityType, minSlice, maxSlice), offset).map(this::changeOf);
  }

  @Override
  public Source<DurableStateChange<A>, NotUsed> currentChangesBySlices(
      String entityType, int minSlice, int maxSlice, Offset offset) {
    return merged.current(bySlices(entityType, minSlice, maxSlice), offset).map(this::changeOf);
  }

  @Override
  public int sliceForPersistenceId(String persistenceId) {
    return Slices.sliceOf(persistenceId);
  }

  @Override
  public List<Pair<Integer, Integer>> sliceRanges(int numberOfRanges) {
    return Slices.ranges(numberOfRanges);
  }

  private static Selection byTag(String tag) {
    return new Selection.ByTag(StateNames.stored(tag));
  }

  private static Selection bySlices(String entityType, int minSlice, int maxSlice) {
    return new Selection.BySlices(StateNames.stored(entityType), minSlice, maxSlice);
  }

  private DurableStateChange<A> changeOf(MergedEvents.Found found) {
    PersistentRepr state = found.event();
    String id = state.persistenceId();
    return isDeletion(state)
        ? new DeletedDurableState<>(id, state.sequenceNr(), found.offset(), state.timestamp())
        : new UpdatedDurableState<>(
            id, state.sequenceNr(), valueOf(state), found.offset(), state.timestamp());
  }

  private static boolean isDeletion(PersistentRepr state) {
    return state.manifest().equals(DELETED);
  }

  @SuppressWarnings("unchecked") // the caller knows the type of its states
  private A valueOf(PersistentRepr state) {
    return (A) state.payload();
  }
}
