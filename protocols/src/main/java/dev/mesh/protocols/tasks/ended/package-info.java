/**
 * The ended tasks of a ledger, which share rows in pages. Begin with {@link
 * dev.mesh.protocols.tasks.ended.EndedTasks}; {@link dev.mesh.protocols.tasks.ended.PageSearch}
 * lists tasks without reading all pages.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.protocols.tasks.ended;

import org.apiguardian.api.API;
