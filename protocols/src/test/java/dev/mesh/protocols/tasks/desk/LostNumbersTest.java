package dev.mesh.protocols.tasks.desk;

import static dev.mesh.protocols.tasks.desk.DeskFixture.A;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.tasks.data.StreamEvent;
import dev.mesh.protocols.tasks.history.EntryNames;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.LedgerEntry;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.ContentCall;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.spec.LedgerId;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** The positions in streams after a restore or a forget. */
class LostNumbersTest {
  private final DeskFixture desk = new DeskFixture(DeskFixture.settings(1L << 30));
  private int chunks;

  private AwardedTask startAt(int level) {
    desk.level = level;
    desk.offer(A, 2);
    return desk.start("t");
  }

  /** Raises the numbers as a forget does, and returns their floor. */
  static long loseWrites(DeskFixture desk) {
    LedgerEntry entry = new LedgerEntry(0);
    long floor = 1_000 * desk.now;
    entry.add(new Change.RaiseTokens(floor));
    desk.state.apply(entry.toUnstampedBytes(desk.now));
    desk.restart();
    desk.pass(100);
    return floor;
  }

  private void emit(AwardedTask run, int bytes) {
    String name = EntryNames.chunk(++chunks, "a");
    StepCommand chunk = new StepCommand.Store(name, Bytes.wrap(new byte[bytes]));
    LedgerEntry entry = new LedgerEntry(0);
    entry.add(new Change.CarryOut(run.id(), run.token(), List.of(chunk)));
    desk.state.apply(entry.toBytes(desk.state.stamp(), LedgerId.ONLY), desk.level, List.of());
    desk.changeLeader();
  }

  private Answer.Streamed read(String id, long after) {
    desk.call(new ContentCall.ReadStream(desk.nextCall(), id, after, 0));
    return (Answer.Streamed) desk.answers.get(0);
  }

  @Test
  void aLostPositionHasAGapAndAKeptOneGoesOn() {
    AwardedTask run = startAt(Build.LEVEL_4);
    Random random = new Random(1);
    List<Long> kept = new ArrayList<>(List.of(0L));
    List<Long> lost = new ArrayList<>();
    for (int loss = 0; loss < 20; loss++) {
      lost.add(kept.get(kept.size() - 1) + 1);
      long number = loseWrites(desk);
      for (int left = 1 + random.nextInt(3); left > 0; left--) {
        emit(run, random.nextInt(5_000));
        kept.add(++number);
      }
    }

    lost.forEach(it -> assertTrue(read("t", it).hasGap(), "after " + it));
    for (int i = 1; i < kept.size(); i++) {
      Answer.Streamed page = read("t", kept.get(i - 1));
      assertEquals(
          List.of(false, kept.get(i)), List.of(page.hasGap(), page.events().get(0).number()));
    }
  }

  @Test
  void aFullStreamDropsTheChunksAroundALeap() {
    AwardedTask run = startAt(Build.LEVEL_4);
    emit(run, 1);
    long floor = loseWrites(desk);
    for (int i = 0; i < 3 + desk.state.bounds().streamBytes() / StreamEvent.MAX_CHUNK_BYTES; i++) {
      emit(run, StreamEvent.MAX_CHUNK_BYTES);
    }
    assertTrue(read("t", 0).events().get(0).number() > floor + 1);
  }

  @Test
  void theStreamOfALaterTaskCountsFrom1() {
    startAt(Build.LEVEL_4);
    loseWrites(desk);
    desk.offer(DeskFixture.B, 1);
    desk.submit("later");
    AwardedTask later = desk.award(DeskFixture.B);
    emit(later, 1);
    emit(later, 1);
    assertEquals(2, read("later", 0).last());
  }

  @Test
  void level3SkipsNothing() {
    AwardedTask run = startAt(Build.LEVEL_3);
    loseWrites(desk);
    emit(run, 1);
    assertEquals(1, read("t", 0).last());
  }
}
