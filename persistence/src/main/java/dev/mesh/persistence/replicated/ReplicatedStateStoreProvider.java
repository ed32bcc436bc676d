package dev.mesh.persistence.replicated;

import static dev.mesh.persistence.replicated.ScalaReadJournal.toFuture;

import org.apache.pekko.Done;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.persistence.query.DurableStateChange;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.scaladsl.DurableStateStoreQuery;
import org.apache.pekko.persistence.query.typed.scaladsl.DurableStateStoreBySliceQuery;
import org.apache.pekko.persistence.state.DurableStateStoreProvider;
import org.apache.pekko.persistence.state.scaladsl.DurableStateStore;
import org.apache.pekko.persistence.state.scaladsl.DurableStateUpdateStore;
import org.apache.pekko.persistence.state.scaladsl.GetObjectResult;
import org.apache.pekko.stream.scaladsl.Source;
import scala.collection.immutable.Range;
import scala.collection.immutable.Seq;
import scala.concurrent.Future;

/** Gives Pekko the {@link ReplicatedStateStore}, for Java and for Scala. */
public final class ReplicatedStateStoreProvider implements DurableStateStoreProvider {
  private final ReplicatedStateStore<Object> store;

  /** Called by Pekko. */
  public ReplicatedStateStoreProvider(ExtendedActorSystem system) {
    store = new ReplicatedStateStore<>(system);
  }

  @Override
  public org.apache.pekko.persistence.state.javadsl.DurableStateStore<Object>
      javadslDurableStateStore() {
    return store;
  }

  @Override
  public DurableStateStore<Object> scaladslDurableStateStore() {
    return new ForScala();
  }

  /** Every {@code DurableStateBehavior} uses this form, also one that is written in Java. */
  private final class ForScala
      implements DurableStateUpdateStore<Object>,
          DurableStateStoreQuery<Object>,
          DurableStateStoreBySliceQuery<Object> {
    @Override
    public Future<GetObjectResult<Object>> getObject(String persistenceId) {
      return toFuture(store.getObject(persistenceId).thenApply(found -> found.toScala()));
    }

    @Override
    public Future<Done> upsertObject(
        String persistenceId, long revision, Object value, String tag) {
      return toFuture(store.upsertObject(persistenceId, revision, value, tag));
    }

    @Override
    @SuppressWarnings("deprecation") // the interface requires this method
    public Future<Done> deleteObject(String persistenceId) {
      return toFuture(store.deleteObject(persistenceId));
    }

    @Override
    public Future<Done> deleteObject(String persistenceId, long revision) {
      return toFuture(store.deleteObject(persistenceId, revision));
    }

    @Override
    public Source<DurableStateChange<Object>, NotUsed> changes(String tag, Offset offset) {
      return store.changes(tag, offset).asScala();
    }

    @Override
    public Source<DurableStateChange<Object>, NotUsed> currentChanges(String tag, Offset offset) {
      return store.currentChanges(tag, offset).asScala();
    }

    @Override
    public Source<DurableStateChange<Object>, NotUsed> changesBySlices(
        String entityType, int minSlice, int maxSlice, Offset offset) {
      return store.changesBySlices(entityType, minSlice, maxSlice, offset).asScala();
    }

    @Override
    public Source<DurableStateChange<Object>, NotUsed> currentChangesBySlices(
        String entityType, int minSlice, int maxSlice, Offset offset) {
      return store.currentChangesBySlices(entityType, minSlice, maxSlice, offset).asScala();
    }

    @Override
    public int sliceForPersistenceId(String persistenceId) {
      return store.sliceForPersistenceId(persistenceId);
    }

    @Override
    public Seq<Range> sliceRanges(int numberOfRanges) {
      return ScalaReadJournal.ranges(numberOfRanges);
    }
  }
}
