/**
 * What the leader of a ledger writes, and the space that it has for that: the drafts of log
 * entries, the ends of tasks, the disk's shares and the retention. Begin with {@link
 * dev.mesh.protocols.tasks.books.Books}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.protocols.tasks.books;

import org.apiguardian.api.API;
