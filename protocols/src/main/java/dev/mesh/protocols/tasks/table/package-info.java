/**
 * The open and the failed tasks of a ledger, with their lines, lists and counts. Begin with {@link
 * dev.mesh.protocols.tasks.table.TaskRow}, which is one task. The rules of higher floors change
 * tasks through a {@link dev.mesh.protocols.tasks.table.TaskStore}, and ask the {@link
 * dev.mesh.protocols.tasks.table.CurrentEntry} for the time and the level.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.protocols.tasks.table;

import org.apiguardian.api.API;
