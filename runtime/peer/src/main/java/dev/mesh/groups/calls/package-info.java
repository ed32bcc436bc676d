/**
 * Carries commands and reads from a caller to the group's leader, and carries the answers back.
 * Begin with {@link dev.mesh.groups.calls.RoutedLog}, which callers use. A call goes to the {@link
 * dev.mesh.groups.calls.LocalReplica} in this JVM, or through the {@link
 * dev.mesh.groups.calls.GroupRouter} to another peer. At the leader, {@link
 * dev.mesh.groups.calls.ClientRequests} gathers commands into log entries and answers the callers.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.groups.calls;

import org.apiguardian.api.API;
