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
  public record Origin(String parent, String proxy, long wallMillis, boolean isAttached) {}

  public static OwnId of(String id) {
    return new OwnId(id, Optional.empty());
  }

  void writeTo(BinaryWriter out) {
    out.text(id)
        .optional(
            origin,
            (it, to) ->
                to.text(it.parent()).text(it.proxy()).i64(it.wallMillis()).flag(it.isAttached()));
  }

  static OwnId readFrom(BinaryReader in) {
    return new OwnId(
        in.text(), in.optional(it -> new Origin(it.text(), it.text(), it.i64(), it.flag())));
  }
}
