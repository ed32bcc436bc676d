/**
 * The messages between callers, ledgers and workers. A caller sends a {@link
 * dev.mesh.protocols.tasks.messages.Call} and gets an {@link
 * dev.mesh.protocols.tasks.messages.Answer}. A worker sends a {@link
 * dev.mesh.protocols.tasks.messages.WorkerReport} and gets {@link
 * dev.mesh.protocols.tasks.messages.Orders}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.protocols.tasks.messages;

import org.apiguardian.api.API;
