/**
 * What a task has beside its history, as callers and workers see it: large values, tags and the
 * events of its stream; also the retention of its kind, and an operator's repairs. The package
 * {@code values} has their rows.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.protocols.tasks.data;

import org.apiguardian.api.API;
