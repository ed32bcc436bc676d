package dev.mesh.task.actor;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.tasks.data.StreamEvent;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Orders;
import dev.mesh.protocols.tasks.messages.Orders.AwardId;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.WorkerReport;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.messages.WorkerReport.Result;
import dev.mesh.protocols.tasks.messages.WorkerReport.Running;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.spec.WorkerId;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The messages between peers about tasks. */
class TaskFrameTest {
  private static final Bytes LARGE = Bytes.wrap(new byte[100_000]);
  private static final int MAX_MESSAGE = 512 * 1024;

  private static List<TaskFrame> sent(TaskFrame frame) {
    return frame.parts().stream()
        .map(part -> part.toBytes(63, 2))
        .peek(bytes -> assertTrue(bytes.length() < MAX_MESSAGE, bytes.length() + " bytes"))
        .map(bytes -> TaskFrame.fromBytes(new PeerId("a"), bytes))
        .peek(received -> assertEquals(63, received.ledger()))
        .map(TaskMessage.Received::frame)
        .toList();
  }

  @Test
  void splitsManyResultsAndSendsTheRestOnce() {
    List<Result> results =
        IntStream.range(0, 10)
            .mapToObj(i -> new Result("t" + i, i, 0, Outcome.SUCCESS, LARGE))
            .toList();
    List<Running> running = List.of(new Running("r", 1, 2, Optional.of("half way")));
    WorkerReport report =
        new WorkerReport(
            new WorkerId(new PeerId("a"), 1),
            Optional.empty(),
            11,
            11,
            results,
            running,
            List.of());
    List<WorkerReport> parts =
        sent(new TaskFrame.Report(report)).stream()
            .map(frame -> ((TaskFrame.Report) frame).report())
            .toList();
    assertEquals(results, parts.stream().flatMap(part -> part.results().stream()).toList());
    assertEquals(running, parts.stream().flatMap(part -> part.running().stream()).toList());
  }

  @Test
  void splitsManyAwardsAndSendsTheRestOnce() {
    TaskContent content = new TaskContent(1, Bytes.EMPTY, LARGE);
    List<AwardedTask> awards =
        IntStream.range(0, 10)
            .mapToObj(i ->
                new AwardedTask("t" + i, i, 1, 0, content, List.of(), false, Optional.empty(), 0))
            .toList();
    List<AwardId> confirmed = List.of(new AwardId("c", 1));
    Orders orders = new Orders(7, 10, 0, awards, confirmed, List.of(), List.of(), List.of());
    List<Orders> parts =
        sent(new TaskFrame.Work(3, orders)).stream()
            .map(frame -> ((TaskFrame.Work) frame).orders())
            .toList();
    assertEquals(awards, parts.stream().flatMap(part -> part.awards().stream()).toList());
    assertEquals(confirmed, parts.stream().flatMap(part -> part.confirmed().stream()).toList());
  }

  @Test
  void sendsAMessageWithoutItems() {
    assertEquals(List.of(new TaskFrame.Leading(3, true)), sent(new TaskFrame.Leading(3, true)));
    TaskFrame unknown =
        new TaskFrame.Work(3, Orders.askingForBid(new WorkerId(new PeerId("a"), 7)));
    assertEquals(List.of(unknown), sent(unknown));
  }

  @Test
  void sendsTheLargestTaskInAPartOfItsOwn() {
    Bytes largest = Bytes.wrap(new byte[256 * 1024]);
    List<Result> results =
        Stream.of(Bytes.wrap(new byte[255 * 1024]), largest, LARGE)
            .map(output -> new Result("t", 1, 0, Outcome.SUCCESS, output))
            .toList();
    WorkerId worker = new WorkerId(new PeerId("a"), 1);
    WorkerReport report =
        new WorkerReport(worker, Optional.empty(), 1, 1, results, List.of(), List.of());
    assertEquals(3, sent(new TaskFrame.Report(report)).size());
  }

  @Test
  void splitsPiecesAndPagesOfStreams() {
    for (Answer one :
        List.of(
            new Answer.Value(1, LARGE),
            new Answer.Streamed(
                1, List.of(new StreamEvent(1, "s", 0, LARGE)), 1, false, Optional.empty()))) {
      assertEquals(5, sent(new TaskFrame.Answers(Collections.nCopies(10, one))).size());
    }
  }
}
