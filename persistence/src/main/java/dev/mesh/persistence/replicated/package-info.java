/**
 * The Pekko Persistence plugins {@code mesh.persistence.replicated.*}: a journal, a snapshot store,
 * a store for durable states and queries whose data is kept by a majority of peers. Begin with
 * {@link dev.mesh.persistence.replicated.ReplicatedJournal}.
 *
 * <p>The plugins reach the groups through {@link dev.mesh.persistence.ReplicatedLog}. The package
 * {@code persistence.machine.journal} applies the plugins' commands in each group.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.persistence.replicated;

import org.apiguardian.api.API;
