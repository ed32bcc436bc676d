package dev.mesh.groups.calls;

/**
 * A message to the actor of a replica: a call, another replica's message, or an event that the
 * actor sends to itself.
 */
public interface GroupMessage {}
