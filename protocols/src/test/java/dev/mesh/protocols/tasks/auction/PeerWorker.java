package dev.mesh.protocols.tasks.auction;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.tasks.messages.Orders;
import dev.mesh.protocols.tasks.messages.Orders.AwardId;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.spec.WorkerId;
import dev.mesh.protocols.tasks.worker.Worker;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Set;
import java.util.stream.IntStream;

/** The worker of a simulated peer. */
final class PeerWorker {
  private final int number;
  private final Day day;
  private final Ledgers ledgers;
  private final Jobs jobs;
  private final Worker worker;
  private final Deque<AwardedTask> queue = new ArrayDeque<>();

  PeerWorker(int number, Day day, Ledgers ledgers, Jobs jobs) {
    this.number = number;
    this.day = day;
    this.ledgers = ledgers;
    this.jobs = jobs;
    PeerId id = new PeerId("peer" + number);
    worker = new Worker(new WorkerId(id, 1), day.slots(), 1 << 20, ledgers.count());
    ledgers.peers.put(id, this);
  }

  private long now() {
    return ledgers.events.now();
  }

  void tick() {
    int cpu = day.cpuPercent(number, now());
    worker.offer(Set.of(Jobs.KIND), Set.of("number" + number), true, 1 - cpu / 100.0);
    worker.updateCpu(cpu);
    worker.tick(now());
    flush();
  }

  void leaderChanged(int ledger) {
    worker.leaderChanged(ledger, now());
  }

  void receive(int ledger, Orders orders) {
    worker.receive(ledger, orders, run -> queue.removeIf(it -> it.id().equals(run.id())), now());
    flush();
  }

  private void flush() {
    queue.addAll(worker.takeAwards());
    while (!queue.isEmpty() && worker.running() < day.slots()) {
      AwardedTask task = queue.remove();
      long startedAt = now();
      worker.started(new AwardId(task.id(), task.token()), ledgers.moment().wall(), startedAt);
      jobs.run(
          number,
          task,
          result -> {
            worker.ended(result, (now() - startedAt) * 1_000_000, now());
            flush();
          });
    }
    IntStream.range(0, ledgers.count())
        .forEach(
            ledger -> worker.report(ledger, now()).ifPresent(it -> ledgers.report(ledger, it)));
  }
}
