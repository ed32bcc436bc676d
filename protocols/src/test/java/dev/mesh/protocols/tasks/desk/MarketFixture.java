package dev.mesh.protocols.tasks.desk;

import static dev.mesh.protocols.tasks.desk.DeskFixture.spec;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.WorkerCall;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.spec.WorkerId;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** A desk at level 4, and programs that bid for its tasks. */
abstract class MarketFixture {
  final ProgramFixture programs = new ProgramFixture();
  final DeskFixture desk = programs.desk;

  String session = "of ";

  MarketFixture() {
    desk.level = Build.LEVEL_4;
  }

  /** Sends the claim of a program with one slot, and returns what it gets at once. */
  List<AwardedTask> claim(String name, long waitMillis, String... capabilities) {
    return claim(name, waitMillis, 50, capabilities);
  }

  List<AwardedTask> claim(String name, long waitMillis, int cpu, String... capabilities) {
    return claim(name, 1, waitMillis, cpu, Set.of(capabilities));
  }

  /** Sends the watch of a program with one slot, as it does when it serves several ledgers. */
  void watch(String name) {
    claim(name, 0, 9_000, 50, Set.of());
  }

  private List<AwardedTask> claim(
      String name, int tasks, long waitMillis, int cpu, Set<String> capabilities) {
    long number = desk.nextCall();
    WorkerId id = new WorkerId(new PeerId(name), number, Optional.of(session + name));
    WorkerCall.Wanted wanted =
        new WorkerCall.Wanted(Set.of("work"), capabilities, Optional.empty(), tasks);
    desk.call(
        new WorkerCall.Bid(
            new WorkerCall.Claim(number, id, wanted, waitMillis, false, false),
            new WorkerCall.Load(1, cpu, "0a1b2c3d")));
    return desk.claimed();
  }

  AwardedTask start(String name, String id, SpecBuilder spec, String... capabilities) {
    desk.submit(id, spec.build(), "");
    return claim(name, 0, capabilities).get(0);
  }

  void failFive(String name, Outcome how, String... capabilities) {
    for (int i = 0; i < 5; i++) {
      programs.report(
          start(name, "bad" + desk.nextCall(), spec(), capabilities), how, Bytes.utf8("disk full"));
    }
  }

  Answer.Workers workers() {
    return (Answer.Workers) programs.call(new WorkerCall.GetWorkers(desk.nextCall()));
  }
}
