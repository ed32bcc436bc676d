package dev.mesh.protocols.tasks.spec;

/**
 * The present, as a host tells it to a core, in milliseconds.
 *
 * @param wall mesh time, which may jump in both directions
 * @param monotonic a time without jumps and with an arbitrary origin
 */
public record Moment(long wall, long monotonic) {}
