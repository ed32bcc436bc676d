/** Tasks at set times. Begin with {@link dev.mesh.task.schedule.Schedules}. */
@API(status = API.Status.STABLE)
package dev.mesh.task.schedule;

import org.apiguardian.api.API;
