/**
 * Tasks at set times. Begin with {@link dev.mesh.task.schedule.Schedules}. A schedule is a chain of
 * tasks in the ledger, so it needs no timer and no leader of its own: see {@link
 * dev.mesh.task.schedule.ScheduleKind}. Uses the API of {@code dev.mesh.task} and the shared
 * memory.
 */
@API(status = API.Status.STABLE)
package dev.mesh.task.schedule;

import org.apiguardian.api.API;
