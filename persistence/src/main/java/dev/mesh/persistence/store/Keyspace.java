package dev.mesh.persistence.store;

import java.nio.charset.StandardCharsets;

/**
 * A separate set of keys in the store. Keys are compared as unsigned bytes. Each keyspace is a
 * RocksDB column family.
 */
public enum Keyspace {
  /**
   * Data about the peer itself: the folder format, its identity, its promise in the bootstrap
   * protocol, the list of its replicas, and past metrics.
   */
  META("default"),
  /** Events of persistent actors. */
  EVENTS("events"),
  /** Snapshots of persistent actors. */
  SNAPSHOTS("snapshots"),
  /** Raft logs. */
  LOGS("logs"),
  /** State machines of replicated groups. */
  MACHINE("machine");

  private final String family;

  Keyspace(String family) {
    this.family = family;
  }

  byte[] family() {
    return family.getBytes(StandardCharsets.UTF_8);
  }
}
