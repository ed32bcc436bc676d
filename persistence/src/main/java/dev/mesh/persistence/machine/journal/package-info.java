/**
 * The replicated state of the journal: events, snapshots and durable states of persistent actors.
 * Begin with {@link dev.mesh.persistence.machine.journal.JournalMachine}, which applies the
 * commands; {@code JournalKeys} says where an event is stored.
 *
 * <p>The Pekko Persistence plugins in {@code persistence.replicated} send {@link
 * dev.mesh.persistence.machine.journal.JournalCommand}s and {@link
 * dev.mesh.persistence.machine.journal.JournalQuery}s to this package. Here, events and snapshots
 * are only bytes.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.persistence.machine.journal;

import org.apiguardian.api.API;
