/**
 * What a run knows and has still to store, the rules of its kind, and its failures. Begin with
 * {@link dev.mesh.task.replay.history.RunHistory}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.task.replay.history;

import org.apiguardian.api.API;
