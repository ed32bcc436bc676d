package dev.mesh.client.operator;

import java.util.Optional;

/**
 * The state of the peer that answers.
 *
 * @param status ok, read-only or starting
 * @param leader the peer that leads group 0, if this peer has a replica of that group
 * @param detail why the peer takes no writes, and why one of its replicas has stopped
 * @param version the number of the peer's build; absent up to release 0.3
 * @param commit the commit of that build
 */
public record Health(
    String status,
    String peer,
    Optional<String> leader,
    Optional<String> detail,
    Optional<String> version,
    Optional<String> commit) {
  public static final String OK = "ok";
  public static final String STARTING = "starting";
}
