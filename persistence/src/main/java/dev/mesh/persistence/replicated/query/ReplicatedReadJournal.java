package dev.mesh.persistence.replicated.query;

import org.apache.pekko.persistence.query.javadsl.CurrentEventsByPersistenceIdQuery;
import org.apache.pekko.persistence.query.javadsl.CurrentPersistenceIdsQuery;
import org.apache.pekko.persistence.query.javadsl.EventsByPersistenceIdQuery;
import org.apache.pekko.persistence.query.typed.javadsl.CurrentEventsBySliceQuery;
import org.apache.pekko.persistence.query.typed.javadsl.EventsBySliceQuery;

/**
 * The earlier name of the queries of the replicated journal.
 *
 * @deprecated use {@code dev.mesh.persistence.replicated.ReplicatedReadJournal}
 */
@Deprecated
public interface ReplicatedReadJournal
    extends EventsByPersistenceIdQuery,
        CurrentEventsByPersistenceIdQuery,
        CurrentPersistenceIdsQuery,
        EventsBySliceQuery,
        CurrentEventsBySliceQuery {
  /** The plugin's id. */
  String IDENTIFIER = "mesh.persistence.replicated.query";
}
