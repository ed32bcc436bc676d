package dev.mesh.protocols.tasks.simulation;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.EndPlace;
import dev.mesh.protocols.tasks.messages.ListCall;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/**
 * Exports the ended tasks of one ledger again and again, each time from the last cursor. In the
 * end, each task was exported, or an export has said that its kind has lost tasks.
 */
final class Exports {
  private final World world;
  private final SimulatedLedger ledger;
  private final Set<String> toldAsDeleted = new HashSet<>();
  private long cursor;

  Exports(World world, SimulatedLedger ledger) {
    this.world = world;
    this.ledger = ledger;
  }

  /** Begins an export. If its peer crashes, the cursor stays. */
  void begin() {
    long from = cursor;
    if (ledger.isAtLevel5()) {
      world.callers.call(
          ledger,
          ListCall.MarkEnds::new,
          mark -> {
            long to = ((Answer.EndMark) mark).steady();
            assertTrue(to >= from, "a mark goes back");
            page(from, to, EndPlace.FIRST);
          });
    }
  }

  private void page(long from, long to, EndPlace after) {
    world.callers.call(
        ledger,
        number -> new ListCall.ListEnds(number, Set.of(), from, to, after),
        answer ->
            ((Answer.Ends) answer)
                .next()
                .ifPresentOrElse(it -> page(from, to, it), () -> cursor = Math.max(cursor, to)));
  }

  void checkPage(Answer.Ends page) {
    page.deleted().forEach(it -> toldAsDeleted.add(it.kind()));
    for (Answer.EndedTask listed : page.tasks()) {
      ModelTask task = world.model.find(listed.id()).orElseThrow();
      assertFalse(task.isOpen(), () -> task + " is exported as ended");
      task.isExported = true;
    }
  }

  /** Checks the exports so far. The last one must have begun after the last end. */
  void checkNoGap() {
    ledger
        .tasks()
        .filter(it -> ledger.isAtLevel5() && !it.isOpen() && !it.isDeleted && !it.isExported)
        .forEach(it -> {
          Optional<TaskRecord> kept = ledger.find(it.id);
          assertTrue(
              kept.map(TaskRecord::isStuck)
                  .orElse(!it.hasEndedAtLevel5 || toldAsDeleted.contains(it.kind)),
              () -> "no export has " + it + ", or says that it is deleted");
        });
  }
}
