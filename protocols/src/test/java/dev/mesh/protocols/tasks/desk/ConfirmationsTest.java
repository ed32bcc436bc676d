package dev.mesh.protocols.tasks.desk;

import static dev.mesh.protocols.tasks.desk.DeskFixture.A;
import static dev.mesh.protocols.tasks.desk.DeskFixture.child;
import static dev.mesh.protocols.tasks.desk.DeskFixture.spec;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.ledger.Counts.Counter;
import dev.mesh.protocols.tasks.messages.Orders;
import dev.mesh.protocols.tasks.messages.Orders.AwardId;
import dev.mesh.protocols.tasks.messages.Orders.StepId;
import dev.mesh.protocols.tasks.messages.TaskCodec;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.messages.WorkerReport.Result;
import dev.mesh.protocols.tasks.worker.Worker;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests how a worker's reports of steps reach the leader, and which confirmation counts. */
class ConfirmationsTest {
  private final DeskFixture desk = new DeskFixture(DeskFixture.settings(1L << 30));
  private final Worker worker = new Worker(A, 1, 64 << 20, 1);
  private final AwardId run;

  ConfirmationsTest() {
    desk.offer(A, 1);
    run = new AwardId("t", desk.start("t").token());
    receive(orders());
  }

  /** Returns the orders of the last turn, after their way through the binary form. */
  private Orders orders() {
    BinaryWriter out = new BinaryWriter(64);
    TaskCodec.write(desk.orders.get(A.peer()), out);
    return TaskCodec.readOrders(new BinaryReader(out.done()));
  }

  private void receive(Orders orders) {
    worker.receive(0, orders, any -> false, 0);
  }

  private Result nextReport() {
    List<Result> results = worker.report(0, 0).orElseThrow().results();
    assertEquals(1, results.size());
    return results.get(0);
  }

  private void send(Result it) {
    desk.end(
        A,
        desk.state.awardOf(desk.state.openTask("t").orElseThrow()),
        it.outcome(),
        it.output(),
        it.commands().toArray(StepCommand[]::new));
  }

  private static List<StepCommand> publishing(String step) {
    return List.of(
        new StepCommand.Store(step, Bytes.EMPTY),
        new StepCommand.Store(EntryKind.STATE.entry(), Bytes.utf8(step)));
  }

  @Test
  void aLateConfirmationDoesNotCountForTheNextReport() {
    worker.stepped(run, publishing("reserve"), 0);
    send(nextReport());
    Orders first = orders();
    receive(first);
    assertEquals(1, worker.takeStored().size());
    worker.stepped(run, publishing("charge"), 0);

    receive(first);

    assertEquals(List.of(), worker.takeStored());
    send(nextReport());
    receive(orders());
    assertEquals(List.of(new StepId(run, EntryKind.STATE.entry(), 2)), worker.takeStored());
  }

  @Test
  void aCopyOfAnUncommittedReportIsDropped() {
    worker.stepped(run, publishing("reserve"), 0);
    Result report = nextReport();
    desk.entriesPerTurn = 0;
    send(report);
    desk.entriesPerTurn = 10;

    send(report);

    assertEquals(1, orders().stored().size());
  }

  @Test
  void aReportThatNoMessageHoldsTravelsInParts() {
    List<StepCommand> children =
        IntStream.range(0, 5).mapToObj(i -> child("c" + i, spec().kind("part"), 250_000)).toList();
    worker.ended(
        new Result("t", run.token(), 0, Outcome.SUCCESS, Bytes.utf8("done"), children), 1, 0);

    List<Integer> sizes = new ArrayList<>();
    while (desk.state.openTask("t").isPresent()) {
      Result part = nextReport();
      sizes.add(part.commands().size());
      send(part);
      receive(orders());
    }

    assertEquals(List.of(2, 2, 1, 0), sizes);
    assertEquals(List.of(), worker.takeStored());
    assertEquals(5, desk.state.kinds().get("part", Counter.WAITING));
  }
}
