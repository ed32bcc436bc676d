package dev.mesh.protocols.tasks.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.spec.WorkerId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The histories that the workers have cached. A worker joins an award with its copy, and {@link
 * HistoryChecks} then judges the result like any other history.
 */
final class Caches {
  private static final String NOTE = "note:cached";

  /**
   * @param last the entries that the run has sent with its wait
   */
  record Copy(WorkerId worker, int attempt, List<HistoryEntry> entries, List<String> last) {
    /** Checks what a kept run relies on: that the ledger has all of its last report. */
    void checkStored(Map<String, Bytes> history) {
      assertTrue(
          history.keySet().containsAll(last), () -> "a resumed run has lost some of " + last);
    }
  }

  private final Map<String, Copy> copies = new HashMap<>();

  /** Keeps the entries that a run has read, and returns the note for its wait. */
  StepCommand put(
      WorkerId worker, AwardedTask run, List<HistoryEntry> read, List<StepCommand> last) {
    List<String> entries =
        last.stream().filter(it -> !Handler.isNote(it)).map(StepCommand::entry).toList();
    copies.put(
        run.id() + "@" + run.token(), new Copy(worker, run.attempt(), List.copyOf(read), entries));
    return new StepCommand.Store(
        NOTE, Bytes.utf8(read.size() + (run.token() % 3 == 0 ? " kept" : "")));
  }

  static boolean isBrief(AwardedTask award) {
    return !award.entries().isEmpty() && award.entries().get(0).name().equals(NOTE);
  }

  Copy copyFor(WorkerId worker, AwardedTask award) {
    Copy copy = copies.get(award.id() + "@" + numbersOf(award)[0]);
    assertTrue(copy != null, () -> award.id() + " refers to a run that has cached nothing");
    assertEquals(copy.worker().peer(), worker.peer());
    assertEquals(copy.worker().session(), worker.session());
    assertTrue(worker.isOutside() || worker.equals(copy.worker()), "the worker has restarted");
    assertEquals(copy.attempt() + 1, award.attempt(), "another run has come between");
    assertEquals("" + copy.entries().size(), numbersOf(award)[1]);
    return copy;
  }

  static List<HistoryEntry> joined(Copy copy, AwardedTask award) {
    String[] numbers = numbersOf(award);
    List<HistoryEntry> all = new ArrayList<>(copy.entries());
    for (int i = 2; i < numbers.length; i++) {
      HistoryEntry next = award.entries().get(i - 1);
      assertEquals(next.name(), all.set(Integer.parseInt(numbers[i]), next).name());
    }
    all.addAll(award.entries().subList(numbers.length - 1, award.entries().size()));
    return all;
  }

  private static String[] numbersOf(AwardedTask award) {
    return award.entries().get(0).result().asUtf8().split(" ", -1);
  }
}
