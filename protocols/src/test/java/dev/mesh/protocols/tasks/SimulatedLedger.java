package dev.mesh.protocols.tasks;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.ledger.LedgerId;
import dev.mesh.protocols.tasks.state.LedgerState;
import dev.mesh.protocols.tasks.state.TaskRow;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** The replicated log of one ledger in a {@link TaskSimulation}, and who leads it. */
final class SimulatedLedger {
  final LedgerId id;
  long term;
  SimulatedPeer leader;

  /** When the latest proposed entry is committed. */
  long committedAt;

  /** The open tasks after the latest entry. */
  Map<String, TaskRow> open = Map.of();

  private final List<Bytes> entries = new ArrayList<>();
  private final List<Bytes> verdicts = new ArrayList<>();

  SimulatedLedger(LedgerId id) {
    this.id = id;
  }

  /** Returns the committed state. */
  LedgerState state() {
    return leader.of(this).state;
  }

  void add(Bytes entry) {
    entries.add(entry);
  }

  int size() {
    return entries.size();
  }

  /** Applies an entry at a replica. All replicas must give the same verdicts. */
  Bytes apply(int index, LedgerState state) {
    Bytes result = state.apply(entries.get(index), 2, List.of());
    if (index < verdicts.size()) {
      assertEquals(verdicts.get(index), result, "replicas differ about entry " + index);
    } else {
      verdicts.add(result);
    }
    return result;
  }
}
