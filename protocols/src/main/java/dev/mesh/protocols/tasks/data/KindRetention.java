package dev.mesh.protocols.tasks.data;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;

/**
 * How long the tasks of one kind are kept after their ends. Failed tasks stay for at least the
 * mesh's retention of failures.
 *
 * @param millis 0 removes what this source has set
 */
public record KindRetention(String kind, Source source, long millis) {
  /** The retention of a typed kind that names none: a day. */
  public static final long TYPED_MILLIS = 24 * 60 * 60 * 1_000L;

  public static final long MIN_MILLIS = 1_000;
  public static final long MAX_MILLIS = 3_650 * TYPED_MILLIS;

  /** The most kinds with a retention of their own. */
  public static final int MAX_KINDS = 2_000;

  /** Who has chosen a retention. The order is part of the binary form. */
  public enum Source {
    /** A typed kind names none. The mesh's retention counts if that is longer. */
    TYPED,
    /** The code of the kind; it replaces {@link #TYPED}, and only code replaces it. */
    CODE,
    /** An operator, whose choice comes before the others. */
    OPERATOR
  }

  public void writeTo(BinaryWriter out) {
    out.text(kind).constant(source).i64(millis);
  }

  public static KindRetention readFrom(BinaryReader in) {
    return new KindRetention(in.text(), in.constant(Source.values()), in.i64());
  }
}
