package dev.mesh.task.transfer;

import static dev.mesh.task.transfer.Rooms.LARGEST;
import static dev.mesh.task.transfer.Rooms.await;
import static dev.mesh.task.transfer.Rooms.start;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.task.transfer.Rooms.Run;
import dev.mesh.task.transfer.Rooms.Started;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(10)
class StartWindowTest {
  private final Rooms rooms = new Rooms();

  private Run begun() throws InterruptedException {
    Run run = rooms.run();
    run.room.begin();
    return run;
  }

  private void begin(int count) throws InterruptedException {
    for (int i = 0; i < count; i++) {
      begun();
    }
  }

  @Test
  void aNewKindOpensWithItsFirstSmallRun() throws Exception {
    Run first = begun();
    begin(2);
    Started others = start(() -> begin(100));
    assertTrue(others.waits());
    first.room.close();
    others.join();
  }

  @Test
  void aNewKindOpensInTimeIfNoRunEnds() throws Exception {
    begin(3);
    Started others = start(() -> begin(100));
    assertTrue(others.waits());
    rooms.tickMillis = 1_000;
    others.join();
  }

  @Test
  void aLargeValueNarrowsAnOpenWindowAlsoForParallelSteps() throws Exception {
    begun().room.close();
    RunRoom room = begun().room;
    RunRoom.Turn first = room.awaitTurn();
    room.whileStoring(LARGEST, () -> 0);
    room.awaitTurn();
    Started third = start(room::awaitTurn);
    assertTrue(third.waits());
    first.end();
    third.join();
  }

  @Test
  void smallPayloadsPassLargeOnesWithoutWideningTheirWindow() throws Exception {
    KindWindows kind = new KindWindows(rooms.account, 2, 1_000);
    StartWindow large = kind.forPayload(new LargeValue("0".repeat(64), LARGEST).reference());
    RunRoom first = rooms.new Run(large).room;
    first.begin();
    first.whileStoring(LARGEST, () -> 0);
    rooms.new Run(large).room.begin();

    RunRoom small = rooms.new Run(kind.forPayload(Bytes.utf8("0"))).room;
    assertFalse(start(small::begin).waits());
    small.close();

    Started third = start(rooms.new Run(large).room::begin);
    assertTrue(third.waits());
    first.close();
    third.join();
  }

  @Test
  void workThatWaitsForOtherWorkGetsAPlaceInTime() throws Exception {
    begun().room.whileStoring(LARGEST, () -> 0);
    Started others = start(() -> begin(20));
    assertTrue(others.waits());
    rooms.tickMillis = 1_000;
    others.join();
  }

  @Test
  void aKindWithLargeValuesWaitsForTheUploadsOfOthers() throws Exception {
    begun().room.whileStoring(1 << 20, () -> 0);
    rooms.account.addUnstored(2L * LARGEST);
    Started next = start(this::begun);
    assertTrue(next.waits());
    rooms.account.removeUnstored(2L * LARGEST);
    next.join();
  }

  @Test
  void anInterruptEndsTheWaitAndFreesTheLine() throws Exception {
    begin(3);
    Started stopped = start(this::begun);
    assertTrue(stopped.waits());
    Started next = start(this::begun);
    assertTrue(next.waits());
    stopped.thread().interrupt();
    assertInstanceOf(
        InterruptedException.class,
        assertThrows(ExecutionException.class, stopped::join).getCause());
    rooms.tickMillis = 1_000;
    next.join();
  }

  @Test
  void threadsThatComputeHoldOthersBackUntilTheyBlockOnASocket() throws Exception {
    StartWindow window = new StartWindow(rooms.account, 1, 1);
    window.recordSmallRun();
    AtomicBoolean computes = new AtomicBoolean(true);
    AtomicLong begun = new AtomicLong();
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      window.enter(false, () -> {});
      window.enter(false, () -> {});
      start(() -> {
        window.enter(false, () -> {}).begin();
        begun.incrementAndGet();
        while (computes.get()) {
          Thread.onSpinWait();
        }
        socket.accept().close();
      });
      await(() -> begun.get() == 1);
      Started next = start(() -> window.enter(false, () -> {}));
      assertTrue(next.waits());
      computes.set(false);
      next.join();
    } finally {
      computes.set(false);
    }
  }
}
