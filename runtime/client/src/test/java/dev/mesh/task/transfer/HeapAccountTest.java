package dev.mesh.task.transfer;

import static dev.mesh.task.transfer.Rooms.LARGEST;
import static dev.mesh.task.transfer.Rooms.await;
import static dev.mesh.task.transfer.Rooms.start;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.task.TasksException;
import dev.mesh.task.transfer.Rooms.Run;
import dev.mesh.task.transfer.Rooms.Started;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(10)
class HeapAccountTest {
  private final Rooms rooms = new Rooms();

  /** The clock stands still, so no rule for stalls can help. */
  @Test
  void runsThatKeepSeveralValuesAllEndAndOnlyOneExceedsTheCapacity() throws Exception {
    AtomicLong peak = new AtomicLong();
    List<Started> runs = new ArrayList<>();
    for (int i = 0; i < 64; i++) {
      Random random = new Random(i);
      Run run = rooms.run();
      runs.add(
          start(() -> {
            run.room.begin();
            for (int bytes : random.ints(4, 1, LARGEST + 1).toArray()) {
              RunRoom.Turn turn = run.room.awaitTurn();
              run.room.whileStoring(1 << 20, () -> bytes);
              turn.end();
              run.read(bytes);
              peak.accumulateAndGet(rooms.account.usedBytes(), Math::max);
            }
            run.room.close();
          }));
    }
    for (Started run : runs) {
      run.join();
    }
    assertTrue(peak.get() <= (2L + 4) * LARGEST + (32 << 20), peak::toString);
    assertEquals(0, rooms.account.usedBytes());
  }

  @Test
  void aSecondHolderWaitsUntilTheOneBeyondTheCapacityEnds() throws Exception {
    Run first = rooms.holding(1);
    Run second = rooms.holding(1);
    first.read(LARGEST);
    Started more = start(() -> second.read(LARGEST));
    assertTrue(more.waits());
    assertEquals(3L * LARGEST, rooms.account.usedBytes());
    first.room.close();
    more.join();
    assertEquals(2L * LARGEST, rooms.account.usedBytes());
  }

  @Test
  void aValueCountsDuringItsUploadAndOnceForAllReadsOfARun() {
    Bytes content = Bytes.wrap(new byte[1 << 20]);
    ValueTransfers.Store store =
        new ValueTransfers.Store() {
          @Override
          public boolean takesNotes() {
            return true;
          }

          @Override
          public LargeValue putValue(Bytes value) {
            assertEquals(content.length(), rooms.account.usedBytes());
            return LargeValue.of(value);
          }

          @Override
          public Bytes getValue(LargeValue value) {
            return content;
          }
        };
    Optional<RunRoom> room = Optional.of(rooms.run().room);
    ValueTransfers values = new ValueTransfers(store, () -> room, AssertionError::new);
    Bytes reference = values.pack(content);
    assertEquals(0, rooms.account.usedBytes());
    assertEquals(values.unpack(reference), values.unpack(reference));
    assertEquals(content.length(), rooms.account.usedBytes());
  }

  @Test
  void valuesWithoutAnUploadHoldBackAllReadersButOne() throws Exception {
    rooms.account.addUnstored(2L * LARGEST);
    rooms.holding(1);
    Started second = start(() -> rooms.holding(1));
    assertTrue(second.waits());
    rooms.account.removeUnstored(2L * LARGEST);
    second.join();
  }

  @Test
  void aWaitShowsInTheProgressAndEndsWithAnInterrupt() throws Exception {
    rooms.holding(2);
    rooms.tickMillis = 1_000;
    Run run = rooms.run();
    run.room.recordProgress("half done");
    Started read = start(() -> run.read(LARGEST));
    await(() -> !run.notes.isEmpty());
    read.thread().interrupt();
    assertInstanceOf(
        InterruptedException.class, assertThrows(ExecutionException.class, read::join).getCause());
    assertEquals(
        List.of(
            "waits for room in the heap: large values take 33554432 of 33554432 bytes",
            "half done"),
        run.notes);
    assertEquals(2L * LARGEST, rooms.account.usedBytes());
  }

  @Test
  void aLongRunCountsOnlyWithItsLargestValueOnceTheHeapIsFree() throws Exception {
    rooms.holding(10);
    rooms.tickMillis = 1_000;
    Run run = rooms.run();
    Started read = start(() -> run.read(LARGEST));
    await(() -> !run.notes.isEmpty());
    assertTrue(read.waits());
    rooms.isMostlyFree.set(true);
    read.join();
    assertEquals(2L * LARGEST, rooms.account.usedBytes());
  }

  @Test
  void holdersThatWaitForTasksLetOthersInUpToTwiceTheCapacity() throws Exception {
    rooms.tickMillis = 20_000;
    for (int i = 0; i < 4; i++) {
      rooms.holding(1).awaitsTask = true;
    }
    TasksException refusal = assertThrows(TasksException.class, () -> rooms.holding(1));
    assertEquals(TasksException.Code.TOO_MUCH, refusal.code());
    rooms.isMostlyFree.set(true);
    rooms.holding(1);
    assertEquals(5L * LARGEST, rooms.account.usedBytes());
  }
}
