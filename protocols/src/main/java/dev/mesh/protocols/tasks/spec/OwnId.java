package dev.mesh.protocols.tasks.spec;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import java.util.Optional;

/**
 * The id that a handler has chosen for a child. It needs level 4.
 *
 * @param origin empty until the ledger starts the child
 */
public record OwnId(String id, Optional<Origin> origin) {
  /** The start that tells a child from any other task with its id. */
  public record Origin(
      String parent, String proxy, long wallMillis, boolean isAttached, boolean waitsForFix) {
    private static final int ATTACHED = 1;
    private static final int WAITS_FOR_FIX = 2;

    private Origin(String parent, String proxy, long wallMillis, int flags) {
      this(parent, proxy, wallMillis, (flags & ATTACHED) != 0, (flags & WAITS_FOR_FIX) != 0);
    }

    private int flags() {
      return (isAttached ? ATTACHED : 0) | (waitsForFix ? WAITS_FOR_FIX : 0);
    }
  }

  public static OwnId of(String id) {
    return new OwnId(id, Optional.empty());
  }

  void writeTo(BinaryWriter out) {
    out.text(id)
        .optional(
            origin,
            (it, to) -> to.text(it.parent()).text(it.proxy()).i64(it.wallMillis()).u8(it.flags()));
  }

  static OwnId readFrom(BinaryReader in) {
    return new OwnId(
        in.text(), in.optional(it -> new Origin(it.text(), it.text(), it.i64(), it.u8())));
  }
}
