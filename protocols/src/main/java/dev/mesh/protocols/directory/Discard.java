package dev.mesh.protocols.directory;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.GroupId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * An operator's decision to take a task out of a ledger, because a rule throws on that task. The
 * ledger's own log is stuck, so the decision is committed in the {@link Directory}.
 *
 * @param ledger the ledger's group
 * @param index the entry of the ledger's log before which every replica takes the task out
 */
public record Discard(GroupId ledger, long index, String task) {

  /** The most discards in a directory, which must fit into one message. */
  public static final int MAX = 200;

  /**
   * Returns the list with this discard at its end. A full list loses its oldest discard that has
   * taken effect, which is known once the same ledger has stopped at a later entry.
   *
   * @return empty if the list is full, and all its discards may still be needed
   */
  public Optional<List<Discard>> addTo(List<Discard> earlier) {
    List<Discard> all = new ArrayList<>(earlier);
    all.add(this);
    if (all.size() > MAX) {
      earlier.stream()
          .filter(old ->
              all.stream().anyMatch(it -> it.ledger.equals(old.ledger) && it.index > old.index))
          .findFirst()
          .ifPresent(all::remove);
    }
    return all.size() > MAX ? Optional.empty() : Optional.of(all);
  }

  public void writeTo(BinaryWriter out) {
    out.i32(ledger.value()).i64(index).text(task);
  }

  public static Discard readFrom(BinaryReader in) {
    return new Discard(new GroupId(in.i32()), in.i64(), in.text());
  }
}
