package dev.mesh.persistence.machine.tasks;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/** The keys under which the task ledger is stored. */
final class TaskKeys {
  private static final byte COUNTERS = 1;
  private static final byte HASHES = 2;
  private static final byte RECORDS = 3;
  private static final byte OPEN = 4;
  private static final byte GROUP = 5;

  private TaskKeys() {}

  static byte[] counters() {
    return new byte[] {COUNTERS};
  }

  /** Returns the key of the row that holds the id hashes for one page of ended tasks. */
  static byte[] hashes(int page) {
    return page(HASHES, page);
  }

  /** Returns the key of the row that holds the records for one page of ended tasks. */
  static byte[] records(int page) {
    return page(RECORDS, page);
  }

  /** Reads the page number from the key of a page. */
  static int page(byte[] key) {
    return ByteBuffer.wrap(key, 1, Integer.BYTES).getInt();
  }

  static byte[] open(String task) {
    return text(OPEN, task);
  }

  /** Returns a key that sorts before the keys of all open tasks. */
  static byte[] firstOpen() {
    return new byte[] {OPEN};
  }

  /** Returns the key of a task group. */
  static byte[] group(String name) {
    return text(GROUP, name);
  }

  /**
   * Returns a key that sorts after the keys of all open tasks and before the keys of all task
   * groups.
   */
  static byte[] firstGroup() {
    return new byte[] {GROUP};
  }

  /** Returns a key that sorts after the keys of all task groups. */
  static byte[] afterGroups() {
    return new byte[] {GROUP + 1};
  }

  /** Reads the name from the key of a task group. */
  static String groupName(byte[] key) {
    return new String(key, 1, key.length - 1, StandardCharsets.UTF_8);
  }

  private static byte[] text(byte kind, String text) {
    byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
    return ByteBuffer.allocate(1 + bytes.length).put(kind).put(bytes).array();
  }

  private static byte[] page(byte kind, int number) {
    return ByteBuffer.allocate(1 + Integer.BYTES).put(kind).putInt(number).array();
  }
}
