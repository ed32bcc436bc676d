package dev.mesh.protocols.tasks.desk;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.simulation.SeededRandom;
import dev.mesh.protocols.simulation.Seeds;
import dev.mesh.protocols.tasks.desk.ReferenceScheduler.Cap;
import dev.mesh.protocols.tasks.desk.ReferenceScheduler.Job;
import dev.mesh.protocols.tasks.desk.ReferenceScheduler.Party;
import dev.mesh.protocols.tasks.desk.ReferenceScheduler.Phase;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.WorkerCall;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.spec.Limit;
import dev.mesh.protocols.tasks.spec.Queueing;
import dev.mesh.protocols.tasks.spec.Serial;
import dev.mesh.protocols.tasks.spec.WorkerId;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Draws tenants, weights, priorities, limits, keys and cancels for the {@link ReferenceScheduler}.
 */
@Tag("lane2")
class FairnessTest {
  private static final int STEPS = 300;

  @Test
  void noTaskLosesItsPlaceAndNoPermitIsIdle() {
    Seeds.run(25, seed -> new Trial(new SeededRandom(seed)).run());
  }

  static final class Trial {
    private final SeededRandom draws;
    private final ProgramFixture program = new ProgramFixture();
    private final DeskFixture desk = program.desk;
    private final ReferenceScheduler reference = new ReferenceScheduler();
    private final List<Party> parties = reference.parties;
    private final Map<String, AwardedTask> runs = new HashMap<>();
    private final StringBuilder order = new StringBuilder();
    private final int slots;
    private final int percentWithKeys;
    private int submitted;

    Trial(SeededRandom draws) {
      this.draws = draws;
      this.slots = 1 + draws.below(6);
      this.percentWithKeys = draws.pick(List.of(0, 10, 50));
      desk.level = Build.LEVEL_3;
      Cap shared = new Cap("shared", 1 + draws.below(4), 0);
      boolean hasLimits = draws.chance(60);
      for (int i = draws.below(2); i < 3 || (i < 6 && draws.chance(50)); i++) {
        String name = i == 0 ? "" : "tenant" + i;
        Cap own = new Cap("own" + i, 1 + draws.below(2), draws.pick(List.of(0L, 2_000L)));
        List<List<Cap>> offered =
            List.of(
                List.of(), List.of(shared), draws.chance(70) ? List.of(own, shared) : List.of(own));
        parties.add(
            new Party(
                name,
                i == 0 ? 1 : draws.pick(List.of(1, 1, 2, 5)),
                hasLimits ? draws.sample(offered, 1 + draws.below(2)) : List.of(List.of())));
      }
    }

    long run() {
      for (int step = 0; step < STEPS; step++) {
        desk.pass(draws.chance(3) ? 5_000 : 10);
        disturb();
        if (runs.size() == slots || (!runs.isEmpty() && draws.chance(30))) {
          endRun();
        }
        startNext();
      }
      desk.restart();
      return order.toString().hashCode();
    }

    private List<Job> jobs(Predicate<Job> test) {
      return reference.open.values().stream().filter(test).toList();
    }

    private void disturb() {
      Party party = draws.pick(parties);
      List<Job> own = jobs(it -> it.party.equals(party) && it.phase == Phase.READY);
      if (own.isEmpty() || draws.chance(10)) {
        int priority = draws.chance(50) ? 0 : draws.pick(List.of(-1, 1, 100));
        for (int left = draws.chance(20) ? draws.below(60) : 1; left > 0; left--) {
          submit(
              party,
              draws.pick(party.lanes()),
              priority,
              draws.chance(percentWithKeys) ? party.name() + "k" + draws.below(3) : "",
              false);
        }
      } else if (draws.chance(3)) {
        own.stream().filter(it -> !it.hasRun && draws.chance(80)).forEach(this::cancel);
      } else if (draws.chance(20)) {
        submit(party, party.lanes().get(0), 0, party.name() + "page", true);
      } else if (draws.chance(1)) {
        desk.restart();
      }
      for (Job job : jobs(it -> it.phase == Phase.ASLEEP && draws.chance(5))) {
        program.signal(job.id, "go" + job.since, "s");
        job.phase = Phase.READY;
      }
    }

    private void cancel(Job job) {
      program.cancel(job.id);
      reference.open.remove(job.id);
    }

    private void submit(
        Party party, List<Cap> caps, int priority, String key, boolean isDebounced) {
      String id = (key.isEmpty() ? "" : key + "~") + party.name() + "-" + submitted++;
      Job job = new Job(id, party, caps, priority, key, desk.now);
      for (Job rival : jobs(it -> isDebounced && it.key.equals(key) && !it.hasRun)) {
        job.since = reference.open.remove(rival.id).since;
        job.passes = rival.passes;
      }
      reference.open.put(id, job);
      SpecBuilder spec = DeskFixture.spec().priority(priority);
      List<Limit> limits =
          caps.stream()
              .map(it -> new Limit(it.name(), it.max(), it.perMillis()))
              .sorted(Queueing.LIMIT_ORDER)
              .toList();
      if (!limits.isEmpty()) {
        spec.firstLimits(limits.subList(0, limits.size() - 1).toArray(Limit[]::new))
            .limit(limits.get(limits.size() - 1));
      }
      if (!key.isEmpty()) {
        spec.key(Serial.of(key, isDebounced ? Serial.Mode.DEBOUNCE : Serial.Mode.QUEUE));
      }
      desk.submit(
          id,
          (party.name().isEmpty() ? spec : spec.tenant(party.name(), party.weight())).build(),
          "");
    }

    private void endRun() {
      Job job = draws.pick(jobs(it -> it.phase == Phase.RUNNING));
      AwardedTask run = runs.remove(job.id);
      if (run.entries().stream().noneMatch(it -> it.name().startsWith("signal:"))
          && draws.chance(25)) {
        program.await(run, "signal:go" + job.since);
        job.phase = Phase.ASLEEP;
      } else {
        program.report(run, Outcome.SUCCESS);
        reference.open.remove(job.id);
      }
    }

    private void startNext() {
      long number = desk.nextCall();
      WorkerId worker = new WorkerId(new PeerId("program"), number, Optional.of("s"));
      WorkerCall.Wanted wanted =
          new WorkerCall.Wanted(Set.of("work"), Set.of(), Optional.empty(), 1);
      desk.call(new WorkerCall.Claim(number, worker, wanted, 0, false, false));
      if (desk.claimed().isEmpty()) {
        assertEquals(
            List.of(), reference.startable(desk.now), "a worker is idle beside these tasks");
      } else {
        AwardedTask run = desk.claimed().get(0);
        order.append(run.id()).append(' ');
        reference.started(run.id(), desk.now);
        runs.put(run.id(), run);
      }
    }
  }
}
