package dev.mesh.protocols.tasks.desk;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.TaskCodec;
import dev.mesh.protocols.tasks.messages.WorkerReport;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.messages.WorkerReport.Result;
import dev.mesh.protocols.tasks.spec.WorkerId;
import dev.mesh.protocols.tasks.worker.Worker;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Real workers and a real desk, with kinds that have slots of their own. */
class OwnSlotsTest {
  private static final List<String> KINDS = List.of("own-1", "own-2", "shared-1", "shared-2");
  private static final int SEEDS = 8 * Integer.getInteger("mesh.sim.factor", 1);
  private static final long SLOW_NANOS = 1_000_000_000;

  /** A worker, and what its host knows without it. */
  private record Host(Worker worker, Map<String, Integer> slots, List<AwardedTask> held) {
    long heldWith(String kind) {
      return held.stream()
          .filter(it -> poolOf(it.content().readKind()).equals(poolOf(kind)))
          .count();
    }
  }

  private DeskFixture desk;
  private final Map<PeerId, Host> hosts = new LinkedHashMap<>();
  private final Map<String, String> waiting = new HashMap<>();

  private static String poolOf(String kind) {
    return kind.startsWith("own") ? kind : "shared";
  }

  @Test
  void eachPoolIsKeptFullAndNoneIsOverfilled() {
    for (int seed = 1; seed <= SEEDS; seed++) {
      SplittableRandom random = new SplittableRandom(seed);
      begin(random);
      for (int step = 0; step < 300; step++) {
        act(random, "t" + step);
        check("seed %d, step %d".formatted(seed, step));
      }
    }
  }

  private void begin(SplittableRandom random) {
    desk = new DeskFixture(DeskFixture.settings(1 << 20));
    waiting.clear();
    for (WorkerId id : List.of(DeskFixture.A, DeskFixture.B)) {
      Map<String, Integer> own =
          Map.of("own-1", 1 + random.nextInt(3), "own-2", random.nextBoolean() ? 8 : 10_000);
      Map<String, Integer> slots = new HashMap<>(own);
      slots.put("shared", 1 + random.nextInt(2));
      Worker worker = new Worker(id, slots.get("shared"), 1 << 20, 1);
      worker.updateOwnSlots(own);
      worker.offer(Set.copyOf(KINDS), Set.of(), true, 1);
      hosts.put(id.peer(), new Host(worker, slots, new ArrayList<>()));
    }
    settle();
  }

  private void act(SplittableRandom random, String id) {
    Host host = List.copyOf(hosts.values()).get(random.nextInt(2));
    if (random.nextInt(50) == 0) {
      desk.changeLeader();
      hosts.values().forEach(it -> it.worker().leaderChanged(0, 0));
    } else if (random.nextInt(5) < 3 || host.held().isEmpty()) {
      waiting.put(id, KINDS.get(random.nextInt(KINDS.size())));
      desk.submit(id, DeskFixture.spec().kind(waiting.get(id)).build(), "");
      deliver();
    } else {
      AwardedTask run = host.held().remove(random.nextInt(host.held().size()));
      host.worker()
          .ended(new Result(run.id(), run.token(), 0, Outcome.SUCCESS, Bytes.EMPTY), SLOW_NANOS, 0);
    }
    settle();
  }

  private void settle() {
    for (boolean hasNews = true; hasNews; ) {
      hasNews = false;
      for (Host host : hosts.values()) {
        Optional<WorkerReport> report = host.worker().report(0, 0);
        if (report.isPresent()) {
          BinaryWriter sent = new BinaryWriter(256);
          TaskCodec.write(report.get(), sent);
          desk.receive(TaskCodec.readReport(new BinaryReader(sent.done())));
          deliver();
          hasNews = true;
        }
      }
    }
  }

  private void deliver() {
    desk.orders.forEach((peer, orders) -> {
      Host host = hosts.get(peer);
      host.worker().receive(0, orders, any -> false, 0);
      for (AwardedTask award : host.worker().takeAwards()) {
        host.held().add(award);
        waiting.remove(award.id());
      }
    });
  }

  /** The tasks are slow, so only the shared slots have a queue, which is no longer than they. */
  private void check(String where) {
    for (Host host : hosts.values()) {
      for (String kind : KINDS) {
        int slots = host.slots().get(poolOf(kind));
        long held = host.heldWith(kind);
        assertTrue(
            held <= (kind.startsWith("own") ? slots : 2L * slots), where + ": too many of " + kind);
        assertTrue(
            held >= slots || !waiting.containsValue(kind), where + ": a slot is idle for " + kind);
      }
    }
  }
}
