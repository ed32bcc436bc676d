package dev.mesh.task.replay.history;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Build;
import dev.mesh.task.replay.host.HistoryPage;
import dev.mesh.task.replay.host.RunHost;
import dev.mesh.task.replay.host.StepRequest;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** When chunks leave, and in which order. No timer fires here, so nothing leaves by itself. */
class UnsentRequestsTest {
  private static final Bytes WORD = Bytes.utf8("word");

  private final List<String> sent = new ArrayList<>();
  private final UnsentRequests unsent = new UnsentRequests(new Host());
  private Runnable duringNextReport = () -> {};

  private final class Host implements RunHost {
    @Override
    public void store(List<StepRequest> requests) {
      requests.forEach(it -> sent.add(it.entry()));
      duringNextReport.run();
      duringNextReport = () -> {};
    }

    @Override
    public int level() {
      return Build.BASE_LEVEL;
    }

    @Override
    public void later(long millis, Runnable action) {}

    @Override
    public HistoryPage read(int from) {
      return HistoryPage.EMPTY;
    }

    @Override
    public void execute(Runnable work) {
      work.run();
    }

    @Override
    public String describe(Throwable failure) {
      return failure.getMessage();
    }

    @Override
    public void warn(String message) {}

    @Override
    public void progress(String note) {}

    @Override
    public void print(String text) {}
  }

  private void emitAndFinish(String step) {
    unsent.addChunk(step, WORD);
    unsent.addResult(step, WORD);
  }

  /** A step with a stored result never runs again, so a crash would lose any later chunk. */
  @Test
  void chunksLeaveBeforeTheResultOfTheirStep() throws Exception {
    emitAndFinish("a");
    duringNextReport = () -> emitAndFinish("b");
    unsent.sendResults();
    assertEquals(List.of("note:chunk:1:a", "a", "note:chunk:2:b", "b"), sent);
  }

  @Test
  void theStepOfTheAdditionsLeavesInTheReportOfItsResult() throws Exception {
    unsent.addResult("a", WORD);
    unsent.expectAdditions("b");
    unsent.addResult("b", Bytes.wrap(new byte[200_000]));
    duringNextReport = () -> sent.add("next report");
    unsent.sendResults();
    assertEquals(List.of("a", "next report", "mesh.additions", "b"), sent);
  }

  @Test
  void theNoteOfAStepThatBeginsDuringAReportLeavesWithTheNext() throws Exception {
    unsent.makeExact();
    unsent.addStart(UnsentRequests.store("note:", WORD));
    duringNextReport =
        () -> {
          unsent.addRepeatableResult("a", WORD, 0);
          unsent.addStart(UnsentRequests.store("note:", WORD));
        };
    unsent.sendResults();
    assertEquals(List.of("note:", "note:", "a"), sent);
  }

  @Test
  void aSendingTakesOnlyTheChunksFromBeforeItsStart() throws Exception {
    unsent.addChunk("a", WORD);
    duringNextReport = () -> unsent.addChunk("a", WORD);
    unsent.flush();
    assertEquals(List.of("note:chunk:1:a"), sent);
    unsent.flush();
    assertEquals(List.of("note:chunk:1:a", "note:chunk:2:a"), sent);
  }
}
