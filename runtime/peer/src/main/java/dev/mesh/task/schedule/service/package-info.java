/**
 * The actors that run the schedules. The hash of a schedule's name picks one of a fixed number of
 * sharded entities. Begin with {@link dev.mesh.task.schedule.service.ScheduleShard}, the
 * event-sourced actor; {@link dev.mesh.task.schedule.service.ScheduleHost} keeps it running, and
 * {@link dev.mesh.task.schedule.service.ScheduleClient} calls it. The rules are in {@code
 * dev.mesh.task.schedule.rules}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.task.schedule.service;

import org.apiguardian.api.API;
