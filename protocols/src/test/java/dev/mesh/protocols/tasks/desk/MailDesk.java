package dev.mesh.protocols.tasks.desk;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.tasks.data.Headers;
import dev.mesh.protocols.tasks.data.Repair;
import dev.mesh.protocols.tasks.history.Continuation;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.history.Unread;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.ContentCall;
import dev.mesh.protocols.tasks.messages.OperatorCall;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.WorkerCall;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.messages.WorkerReport.Result;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.spec.WorkerId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.LongFunction;

/** The calls of senders, workers and operators for one task id. */
final class MailDesk {
  /** A run, with the history that it has read. */
  record Run(AwardedTask award, History history) {
    List<String> values() {
      return history.entries().stream()
          .filter(HistoryEntry::isSignal)
          .map(it -> it.result().asUtf8())
          .toList();
    }
  }

  final String id;
  private final String kind;
  private final BiFunction<String, LongFunction<Call>, Answer> ledgers;
  private int workers;

  MailDesk(String id, String kind, BiFunction<String, LongFunction<Call>, Answer> ledgers) {
    this.id = id;
    this.kind = kind;
    this.ledgers = ledgers;
  }

  static MailDesk at(DeskFixture desk, String id) {
    desk.level = Build.LATEST_LEVEL;
    return new MailDesk(
        id,
        "work",
        (task, call) -> {
          desk.call(call.apply(desk.nextCall()));
          return desk.answers.get(0);
        });
  }

  static StepCommand store(String name, String value) {
    return new StepCommand.Store(name, Bytes.utf8(value));
  }

  static Headers user(String name) {
    return new Headers(Map.of("user", name));
  }

  Answer call(LongFunction<Call> numbered) {
    return ledgers.apply(id, numbered);
  }

  private TaskContent content(Headers headers) {
    return TaskContent.of(DeskFixture.spec().kind(kind).build().with(headers), Bytes.EMPTY);
  }

  void submit() {
    call(it -> new Call.Submit(it, id, content(Headers.NONE), false));
  }

  /** Sends a signal whose user is its id. An id that begins with '~' is that of a delivery. */
  Answer post(String name, String signalId, String value, boolean starts) {
    boolean hasId = !signalId.startsWith("~");
    return call(it ->
        new ContentCall.Post(
            new ContentCall.Signal(
                it, id, name, Optional.of(signalId).filter(any -> hasId), Bytes.utf8(value), true),
            hasId ? "" : signalId.substring(1),
            starts ? Headers.NONE : user(signalId),
            Optional.of(content(user(signalId))).filter(any -> starts)));
  }

  Answer reply(String name, String signalId) {
    return call(it -> new ContentCall.GetReply(it, id, name, signalId, 0));
  }

  Optional<Run> claim() {
    WorkerId worker = new WorkerId(new PeerId("program"), ++workers, Optional.of(id + workers));
    WorkerCall.Wanted wanted = new WorkerCall.Wanted(Set.of(), Set.of(), Optional.of(id), 1);
    Answer answer = call(it -> new WorkerCall.Claim(it, worker, wanted, 0, false, false));
    return ((Answer.Claimed) answer).tasks().stream().findAny().map(this::read);
  }

  Run run() {
    return claim().orElseThrow();
  }

  Run read(AwardedTask award) {
    List<HistoryEntry> all = new ArrayList<>();
    Answer.History page;
    do {
      page =
          (Answer.History) call(it -> new WorkerCall.ReadSteps(it, id, award.token(), all.size()));
      all.addAll(page.entries());
    } while (page.isCut());
    return new Run(award, History.of(all));
  }

  Answer report(Run run, Outcome outcome, Bytes output, List<StepCommand> commands) {
    return call(it ->
        new WorkerCall.Finish(
            it, new Result(id, run.award().token(), 0, outcome, output, commands)));
  }

  Answer report(Run run, Outcome outcome, StepCommand... commands) {
    return report(run, outcome, Bytes.EMPTY, List.of(commands));
  }

  void suspend(Run run, String awaited, StepCommand... commands) {
    report(
        run, Outcome.SUSPENDED, History.Wait.forAny(List.of(awaited)).toBytes(), List.of(commands));
  }

  void continueAsNew(Run run, List<String> lastTaken, StepCommand... commands) {
    report(
        run,
        Outcome.CONTINUED,
        new Continuation(Bytes.EMPTY, lastTaken).toBytes(),
        List.of(commands));
  }

  Answer repair(String task, Repair.Action action, String entry) {
    return call(
        it -> new OperatorCall.RepairTask(it, task, new Repair(action, entry, "", "ada", 0)));
  }

  /** Returns a task as another peer gets it. */
  TaskRecord view(String task) {
    return ((Answer.Found) call(it -> new Call.Get(it, task, 0))).task().withPreviews().record();
  }

  Unread unread(String task) {
    return Unread.shownIn(view(task).history());
  }
}
