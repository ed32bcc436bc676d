/**
 * The writes of a ledger's leader, and the space that it has for them: the drafts of log entries,
 * the ends of tasks, the disk's shares and the retention. Begin with {@link
 * dev.mesh.protocols.tasks.books.Books}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.protocols.tasks.books;

import org.apiguardian.api.API;
