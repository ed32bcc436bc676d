package dev.mesh.protocols.discovery;

/**
 * The reason why this peer cannot join the peer at an address.
 *
 * @param address host:port, as this peer spells it
 * @param why the values that differ, and the remedy
 * @param isFinal whether the other peer speaks for the running cluster of this peer's mesh, so that
 *     the answers of further seeds cannot help
 */
public record Refusal(String address, String why, boolean isFinal) {}
