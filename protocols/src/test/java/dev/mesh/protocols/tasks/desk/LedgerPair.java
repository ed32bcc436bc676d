package dev.mesh.protocols.tasks.desk;

import static dev.mesh.protocols.tasks.desk.DeskFixture.A;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.directory.Ring;
import dev.mesh.protocols.placement.HashPlacement;
import dev.mesh.protocols.tasks.bids.WorkerLiveness;
import dev.mesh.protocols.tasks.data.Repair;
import dev.mesh.protocols.tasks.data.RepairPlan;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.ledger.Letter;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.OperatorCall;
import dev.mesh.protocols.tasks.messages.WorkerReport;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.messages.WorkerReport.Result;
import dev.mesh.protocols.tasks.messages.WorkerReport.StandingBid;
import dev.mesh.protocols.tasks.rows.MemoryRows;
import dev.mesh.protocols.tasks.spec.LedgerId;
import dev.mesh.protocols.tasks.spec.Limit;
import dev.mesh.protocols.tasks.spec.Moment;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.state.LedgerState;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Two ledgers with their desks, and the post between them. Worker {@code a} serves both. */
final class LedgerPair {
  /** One of the ledgers. */
  final class Side {
    final LedgerId id;
    final MemoryRows disk = new MemoryRows();
    LedgerState state = new LedgerState(disk, bounds);
    private final List<Answer> answers = new ArrayList<>();
    private Desk desk;

    private Side(int number) {
      id = new LedgerId(number, 2);
      restart();
    }

    void restart() {
      disk.store(state);
      state = new LedgerState(disk, bounds);
      HashPlacement ring = new HashPlacement(Ring.of(Map.of(A.peer(), "")));
      desk = new Desk(state, id, DeskFixture.settings(1 << 30), ring, bound -> 0, moment());
    }

    boolean isIdle() {
      return desk.isIdle();
    }

    /** Returns an id with this prefix that this ledger keeps. */
    String task(String prefix) {
      return IntStream.iterate(0, i -> i + 1)
          .mapToObj(i -> prefix + "-" + i)
          .filter(id::keeps)
          .findFirst()
          .orElseThrow();
    }

    /** Returns a limit whose permits this ledger counts. */
    Limit limit(int max, long perMillis) {
      return new Limit(task("key"), max, perMillis);
    }

    String submit(String prefix, SpecBuilder spec) {
      call(
          new Call.Submit(++calls, task(prefix), TaskContent.of(spec.build(), Bytes.EMPTY), false));
      return task(prefix);
    }

    void call(Call call) {
      desk.receive(DeskFixture.CALLER, call, moment());
      settle();
    }

    void offer(int slots, String... kinds) {
      StandingBid bid = new StandingBid(1, Set.of(kinds), Set.of(), slots, 0, 1, Map.of());
      report(Optional.of(bid), List.of());
    }

    void end(String task, Outcome outcome, String output) {
      end(task, outcome, Bytes.utf8(output));
    }

    void end(String task, Outcome outcome, Bytes output, StepCommand... commands) {
      long token = state.heldTask(task).orElseThrow().record().award().orElseThrow().token();
      Result result = new Result(task, token, now, outcome, output, List.of(commands));
      report(Optional.empty(), List.of(result));
    }

    RepairPlan plan(String task, Repair repair) {
      call(new OperatorCall.PlanRepair(++calls, task, repair));
      return ((Answer.Planned) answers.get(answers.size() - 1)).plan();
    }

    private void report(Optional<StandingBid> bid, List<Result> results) {
      int held = state.heldTasks().size() - results.size();
      desk.receive(
          new WorkerReport(A, bid, held, Long.MAX_VALUE, results, List.of(), List.of()),
          0.5,
          moment());
      settle();
    }

    /** Commits all entries, sends the letters, and returns whether anything has happened. */
    private boolean turn() {
      boolean isBusy = false;
      for (Optional<Bytes> it = desk.takeEntry(); it.isPresent(); it = desk.takeEntry()) {
        desk.committed(state.apply(it.get(), level, List.of()));
        isBusy = true;
      }
      assertEquals(List.of(), desk.takeFaults());
      Side other = id.number() == 0 ? second : first;
      Desk.Output output = desk.takeOutput();
      answers.addAll(output.answers().getOrDefault(DeskFixture.CALLER, List.of()));
      for (Answer answer : output.answers().getOrDefault(POST, List.of())) {
        isBusy = true;
        if (!losesConfirmations) {
          other.desk.delivered(id.number(), (Answer.Delivered) answer);
        }
      }
      for (Letter.Batch batch : output.mail().values()) {
        isBusy = true;
        sent.add(batch);
        if (!losesLetters) {
          other.desk.receive(POST, new Call.Deliver(++calls, batch), moment());
        }
      }
      return isBusy;
    }
  }

  private static final PeerId POST = new PeerId("post");

  private final LedgerBounds bounds;
  private long calls;
  long now = 1_000_000_000;
  int level = Build.LEVEL_2;
  boolean losesLetters;
  boolean losesConfirmations;

  /** All batches that the ledgers have sent. */
  final List<Letter.Batch> sent = new ArrayList<>();

  final Side first;
  final Side second;

  LedgerPair(LedgerBounds bounds) {
    this.bounds = bounds;
    first = new Side(0);
    second = new Side(1);
  }

  private Moment moment() {
    return new Moment(now, now);
  }

  void pass(long millis) {
    now += millis;
    WorkerLiveness live = new WorkerLiveness(Map.of(A.peer(), 1L), Map.of(), Map.of());
    for (Side side : List.of(first, second)) {
      side.desk.tick(live, moment());
      side.desk.forgetOld(moment());
    }
    settle();
  }

  /** Returns the ids of the tasks that the worker holds. */
  List<String> held() {
    return Stream.of(first, second)
        .flatMap(it -> it.state.heldTasks().stream())
        .map(TaskRecord::id)
        .sorted()
        .toList();
  }

  private void settle() {
    for (int turns = 0; first.turn() || second.turn(); turns++) {
      assertTrue(turns < 1_000, "the ledgers never come to rest");
    }
    first.state.checkInvariants();
    second.state.checkInvariants();
  }
}
