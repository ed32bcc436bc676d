package dev.mesh.protocols.tasks.auction;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.WorkerCall;
import dev.mesh.protocols.tasks.spec.WorkerId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/** A simulated program. With several ledgers, it tries each in turn, and then watches all. */
final class ProgramWorker {
  private static final long WAIT_MILLIS = 3_000;

  private static final long LEASE_MILLIS = 30_000;

  private final int number;
  private final Day day;
  private final Ledgers ledgers;
  private final Jobs jobs;
  private final Day.Sort sort;
  private int running;
  private int searches;
  private int crashes;
  private boolean isAsking;

  ProgramWorker(int number, Day day, Ledgers ledgers, Jobs jobs) {
    this.number = number;
    this.day = day;
    this.ledgers = ledgers;
    this.jobs = jobs;
    this.sort = day.sorts().get(number);
  }

  void ask() {
    if (!isAsking && running < day.slots()) {
      isAsking = true;
      // The leader knows an agent only from its first claim on, so that claim names no task.
      if (sort == Day.Sort.PICKING && searches > 0) {
        pick();
      } else {
        tryFrom(searches++ % ledgers.count(), ledgers.count());
      }
    }
  }

  private void pick() {
    long pause = day.runMillis() / 20;
    ledgers.call(
        0,
        call ->
            new WorkerCall.ListReady(
                call, Set.of(Jobs.KIND), Optional.of(Set.of()), idOf(call).session(), 50),
        answer ->
            ((Answer.Ready) answer)
                .ready().stream()
                    .findFirst()
                    .ifPresentOrElse(
                        it -> claim(0, Optional.of(it.id()), 1, 0, this::runAndAsk),
                        () -> ledgers.events.after(pause, this::pick)));
  }

  private void runAndAsk(List<AwardedTask> tasks) {
    tasks.forEach(this::run);
    isAsking = false;
    ask();
  }

  /** Forgets the runs, and goes on under a new session. The old session ends with its lease. */
  private void crash(int life) {
    if (life == crashes) {
      String session = idOf(0).session().orElseThrow();
      ledgers.events.after(LEASE_MILLIS, () -> ledgers.endSession(session));
      crashes++;
      running = 0;
      ask();
    }
  }

  private void tryFrom(int ledger, int untried) {
    claim(
        ledger,
        Optional.empty(),
        day.slots() - running,
        ledgers.count() == 1 ? WAIT_MILLIS : 0,
        tasks -> {
          if (!tasks.isEmpty() || ledgers.count() == 1) {
            runAndAsk(tasks);
          } else if (untried > 1) {
            tryFrom((ledger + 1) % ledgers.count(), untried - 1);
          } else {
            watch();
          }
        });
  }

  private void watch() {
    Map<Integer, WorkerId> watches = new TreeMap<>();
    IntStream.range(0, ledgers.count())
        .forEach(ledger ->
            watches.put(
                ledger,
                claim(ledger, Optional.empty(), 0, WAIT_MILLIS, none -> woken(ledger, watches))));
  }

  private void woken(int ledger, Map<Integer, WorkerId> watches) {
    if (watches.remove(ledger) != null) {
      watches.forEach((other, id) ->
          ledgers.call(other, call -> new WorkerCall.Withdraw(call, id, List.of()), answer -> {}));
      watches.clear();
      tryFrom(ledger, ledgers.count());
    }
  }

  private WorkerId claim(
      int ledger,
      Optional<String> task,
      int max,
      long waitMillis,
      Consumer<List<AwardedTask>> then) {
    WorkerCall.Wanted wanted =
        new WorkerCall.Wanted(Set.of(Jobs.KIND), Set.of("number" + number), task, max);
    WorkerCall.Load load =
        new WorkerCall.Load(
            day.slots(), day.cpuPercent(number, ledgers.events.now()), crashes + "-" + number);
    return idOf(
        ledgers.call(
            ledger,
            call -> {
              WorkerCall.Claim claim =
                  new WorkerCall.Claim(
                      call, idOf(call), wanted, waitMillis, sort == Day.Sort.BARE, false);
              return sort == Day.Sort.LIBRARY || sort == Day.Sort.PICKING
                  ? new WorkerCall.Bid(claim, load)
                  : claim;
            },
            answer -> then.accept(((Answer.Claimed) answer).tasks())));
  }

  private WorkerId idOf(long call) {
    String session =
        switch (sort) {
          case BARE -> "call" + call;
          case ROTATING -> "second" + ledgers.events.now() / 1_000;
          case LIBRARY, PEER, PICKING -> "kept" + crashes;
        };
    return new WorkerId(
        new PeerId(sort == Day.Sort.LIBRARY ? "team" : "script" + number),
        call,
        Optional.of(number + session));
  }

  private void run(AwardedTask task) {
    running++;
    if (day.troubleOf(number, ledgers.events.now()) == Day.Trouble.CRASHING) {
      int life = crashes;
      ledgers.events.after(day.runMillis() / 20, () -> crash(life));
    }
    jobs.run(
        number,
        task,
        result -> {
          ledgers.call(
              ledgers.ledgerOf(task.id()),
              call -> new WorkerCall.Finish(call, result),
              answer -> {});
          running--;
          ask();
        });
  }
}
