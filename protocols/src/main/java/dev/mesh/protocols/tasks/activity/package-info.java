/**
 * What has happened to a kind of task in the last hour, and who works on it. Every replica of a
 * ledger keeps a {@link dev.mesh.protocols.tasks.activity.LastHour} for each kind, and the leader
 * answers with a {@link dev.mesh.protocols.tasks.activity.KindActivity}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.protocols.tasks.activity;

import org.apiguardian.api.API;
