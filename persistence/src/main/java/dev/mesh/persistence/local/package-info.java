/**
 * The Pekko Persistence plugins {@code mesh.persistence.local.*}: a journal and a snapshot store in
 * the peer's own store, for data that is not replicated.
 *
 * <p>Begin with {@code LocalJournal} and {@code LocalSnapshotStore}, which Pekko creates. {@link
 * dev.mesh.persistence.local.EventLog} holds the rules for sequence numbers. Uses the package
 * {@code store}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.persistence.local;

import org.apiguardian.api.API;
