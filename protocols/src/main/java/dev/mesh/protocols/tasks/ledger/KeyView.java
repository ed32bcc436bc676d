package dev.mesh.protocols.tasks.ledger;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import java.util.List;
import java.util.Optional;

/**
 * A key at one moment.
 *
 * @param state empty bytes if the key has no state
 * @param isBlocked whether the head has failed
 * @param waiting the number of tasks behind the head
 * @param next the ids of the first of these tasks
 * @param expiresAt when the state of the idle key is removed, by the wall clock; 0 if it is not
 */
public record KeyView(
    String key,
    Bytes state,
    Optional<String> head,
    boolean isBlocked,
    long waiting,
    List<String> next,
    long expiresAt) {

  /** The most ids in {@code next}. */
  public static final int MAX_NEXT = 20;

  public void writeTo(BinaryWriter out) {
    out.text(key)
        .bytes(state)
        .optionalText(head)
        .flag(isBlocked)
        .i64(waiting)
        .texts(next)
        .i64(expiresAt);
  }

  public static KeyView readFrom(BinaryReader in) {
    return new KeyView(
        in.text(), in.bytes(), in.optionalText(), in.flag(), in.i64(), in.texts(), in.i64());
  }
}
