/**
 * The rules of schedules, as a core that reads no clock and does no I/O. Begin with {@link
 * dev.mesh.task.schedule.rules.ScheduleTable}, which has a map of the rules.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.task.schedule.rules;

import org.apiguardian.api.API;
