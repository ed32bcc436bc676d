/**
 * The history of a task, and the rules that need nothing else. Begin with {@link
 * dev.mesh.protocols.tasks.history.History}. {@link dev.mesh.protocols.tasks.history.EntryKind} has
 * one row for each kind of entry, and a handler adds entries with a {@link
 * dev.mesh.protocols.tasks.history.StepCommand}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.protocols.tasks.history;

import org.apiguardian.api.API;
