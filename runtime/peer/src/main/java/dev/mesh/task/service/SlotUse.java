package dev.mesh.task.service;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.Plural;
import dev.mesh.protocols.directory.Diagnosis.Finding;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The state of a peer's {@link Slots} at one moment.
 *
 * @param configured the setting {@code mesh.tasks.slots}, or the concurrency of a kind
 * @param offered the slots that the peer offers, beside those that were lent
 * @param lent the number of handlers that have lent their slots and have not ended
 * @param hung the id of the task of each thread that hangs
 */
public record SlotUse(int configured, int offered, int lent, List<String> hung) {
  private static final int MAX_NAMED = 3;

  static SlotUse normal(int slots) {
    return new SlotUse(slots, slots, 0, List.of());
  }

  SlotUse plus(SlotUse other) {
    return new SlotUse(
        configured + other.configured,
        offered + other.offered,
        lent + other.lent,
        Stream.concat(hung.stream(), other.hung.stream()).toList());
  }

  boolean isNormal() {
    return equals(normal(configured));
  }

  /** Returns the number of slots that the peer does not offer. */
  public int withheld() {
    return configured - offered;
  }

  /** Returns the slots to bid. The ledgers count the handlers that have lent theirs as running. */
  public int toBid() {
    return offered == 0 ? 0 : offered + lent;
  }

  /** Returns what an operator should know. */
  public List<Finding> warnings(PeerId peer) {
    List<Finding> warnings = new ArrayList<>();
    if (!hung.isEmpty()) {
      warnings.add(
          new Finding(
              "%s has %s, of %s".formatted(peer, Plural.of(hung.size(), "hung thread"), tasks()),
              "its log shows where the handlers ignore their interrupts: give those calls a"
                  + " time-out; a restart ends the threads"));
    }
    if (withheld() > 0) {
      warnings.add(
          new Finding(
              "%s offers %d of its %s, because %s and %s for other tasks"
                  .formatted(
                      peer,
                      offered,
                      Plural.of(configured, "slot"),
                      Plural.of(hung.size(), "thread hangs", "threads hang"),
                      Plural.of(lent, "more handler waits", "more handlers wait")),
              "restart it if threads hang, let handlers wait with steps.run, or raise"
                  + " mesh.tasks.spare-threads"));
    }
    return warnings;
  }

  private String tasks() {
    List<String> ids = hung.stream().distinct().toList();
    return (ids.size() == 1 ? "task " : "tasks ")
        + ids.stream().limit(MAX_NAMED).map("'%s'"::formatted).collect(Collectors.joining(", "))
        + (ids.size() > MAX_NAMED ? " and %d more".formatted(ids.size() - MAX_NAMED) : "");
  }
}
