package dev.mesh.protocols.tasks.spec;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;

/**
 * A limit that all tasks with the same key share.
 *
 * @param max how many of these tasks may run at the same time; for a rate limit, how many may start
 *     within {@code perMillis}
 * @param perMillis the time window of a rate limit, in milliseconds; 0 if the limit counts running
 *     tasks
 */
public record Limit(String key, int max, long perMillis) {
  /** Returns whether the limit counts starts. Otherwise it counts running tasks. */
  public boolean isRate() {
    return perMillis > 0;
  }

  public void writeTo(BinaryWriter out) {
    out.text(key).i32(max).i64(perMillis);
  }

  public static Limit readFrom(BinaryReader in) {
    return new Limit(in.text(), in.i32(), in.i64());
  }
}
