package dev.mesh.protocols.tasks.desk;

import static dev.mesh.protocols.tasks.desk.DeskFixture.spec;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.tasks.history.Continuation;
import dev.mesh.protocols.tasks.history.History.Wait;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.Call.Phase;
import dev.mesh.protocols.tasks.messages.ContentCall;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.WorkerCall;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.messages.WorkerReport.Result;
import dev.mesh.protocols.tasks.spec.WorkerId;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** A program outside the mesh that claims the tasks of a {@link DeskFixture} by their ids. */
final class ProgramFixture {
  static final StepCommand STEP = store("charge");

  final DeskFixture desk = new DeskFixture(DeskFixture.settings(100 << 20));

  static StepCommand store(String name) {
    return new StepCommand.Store(name, Bytes.EMPTY);
  }

  static StepCommand child(String name) {
    return DeskFixture.child(name, spec(), 0);
  }

  Optional<AwardedTask> tryClaim(String id) {
    long number = desk.nextCall();
    WorkerId worker = new WorkerId(new PeerId("program"), number, Optional.of("s" + number));
    WorkerCall.Wanted wanted = new WorkerCall.Wanted(Set.of(), Set.of(), Optional.of(id), 1);
    desk.call(new WorkerCall.Claim(number, worker, wanted, 0, false, false));
    return desk.claimed().stream().findFirst();
  }

  AwardedTask claim(String id) {
    return tryClaim(id).orElseThrow(() -> new AssertionError(id + ": " + desk.view(id).why()));
  }

  AwardedTask start(String id) {
    desk.submit(id);
    return claim(id);
  }

  Answer report(AwardedTask run, Outcome outcome, Bytes output, StepCommand... commands) {
    Result result = new Result(run.id(), run.token(), 0, outcome, output, List.of(commands));
    return call(new WorkerCall.Finish(desk.nextCall(), result));
  }

  Answer report(AwardedTask run, Outcome outcome, StepCommand... commands) {
    return report(run, outcome, Bytes.EMPTY, commands);
  }

  Answer await(AwardedTask run, String entry, StepCommand... commands) {
    return report(run, Outcome.SUSPENDED, Wait.forAny(List.of(entry)).toBytes(), commands);
  }

  Answer continueAsNew(AwardedTask run, List<String> taken, StepCommand... commands) {
    return report(run, Outcome.CONTINUED, new Continuation(Bytes.EMPTY, taken).toBytes(), commands);
  }

  void giveBack(AwardedTask run) {
    desk.call(new WorkerCall.GiveBack(desk.nextCall(), run.id(), run.token()));
  }

  Phase cancel(String id) {
    return ((Answer.Found) call(new Call.Cancel(desk.nextCall(), id))).task().phase();
  }

  Answer signal(String id, String name, String signalId) {
    return call(
        new ContentCall.Signal(
            desk.nextCall(), id, name, Optional.of(signalId), Bytes.utf8(signalId)));
  }

  Answer call(Call call) {
    desk.call(call);
    return desk.answers.stream().filter(it -> it.call() == call.number()).findAny().orElseThrow();
  }

  /** Returns the entries of a task that have this prefix, as {@code NAME=VALUE}. */
  List<String> entries(String id, String prefix) {
    return desk.view(id).record().history().entries().stream()
        .filter(it -> it.name().startsWith(prefix))
        .map(it -> it.name() + "=" + it.result().asUtf8())
        .toList();
  }
}
