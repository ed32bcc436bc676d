package dev.mesh.testkit.workflow;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.task.steps.Step;
import dev.mesh.workflow.Steps;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;

/**
 * A drawn chain of mostly repeatable steps in the task {@code t}, with its oracle. Each execution
 * returns a new value, and that value names the next step. So a crash changes the handler's way.
 */
final class Lookups {
  private static final int MAX_REPEATED = 32;

  private enum Link {
    READ,
    LARGE_READ,
    FAILING_READ,
    READ_AFTER_STATE,
    UNCANCELLABLE_READ,
    WRITE
  }

  private final Random random;
  private final KitLedger ledger;
  private final WorkflowKit kit;
  private final Runnable crash;
  private final List<Link> chain;

  /** The ledger's entries, which stay here when the task has lost its worker. */
  private final Map<String, String> stored = new HashMap<>();

  /** The results that the latest run has got. */
  private final Map<String, String> seen = new HashMap<>();

  /** An assertion inside a step would only fail that step. */
  private final List<String> faults = new ArrayList<>();

  final Set<String> events = new HashSet<>();
  private int executions;

  Lookups(Random random, KitLedger ledger, WorkflowKit kit, Runnable crash) {
    this.random = random;
    this.ledger = ledger;
    this.kit = kit;
    this.crash = crash;
    int length = random.nextInt(5) == 0 ? 40 : 2 + random.nextInt(8);
    List<Link> links = List.of(Link.values());
    Link usual = length < 8 && random.nextInt(6) == 0 ? Link.LARGE_READ : Link.READ;
    this.chain =
        Stream.generate(
                () -> random.nextInt(length) < 2 ? links.get(random.nextInt(links.size())) : usual)
            .limit(length)
            .toList();
  }

  void run(Steps steps) throws Exception {
    seen.clear();
    String value = "first";
    for (Link link : chain) {
      String name = "after-" + value.strip();
      Step<String> step = Step.of(name, String.class, () -> work(name, link)).retries(0);
      if (link == Link.READ_AFTER_STATE) {
        steps.publish(name);
      }
      try {
        value =
            link == Link.UNCANCELLABLE_READ
                ? uncancellable(steps, step.repeatable())
                : steps.step(link == Link.WRITE ? step : step.repeatable());
        seen.put(name, '"' + value + '"');
      } catch (IOException e) {
        value = e.getMessage();
      }
    }
  }

  private static String uncancellable(Steps steps, Step<String> step) throws Exception {
    AtomicReference<String> result = new AtomicReference<>();
    steps.uncancellable(() -> result.set(steps.step(step)));
    return result.get();
  }

  private String work(String name, Link link) throws IOException {
    long unstored = countUnstored();
    if (stored.containsKey(name)) {
      faults.add(name + " has run again, although it was stored");
    } else if (unstored >= MAX_REPEATED) {
      faults.add("%s has begun with %d unstored results".formatted(name, unstored));
    } else if (unstored == MAX_REPEATED - 1) {
      events.add("at the bound");
    }
    if (link == Link.WRITE) {
      noteEffect(name);
    } else if (link == Link.READ_AFTER_STATE || link == Link.UNCANCELLABLE_READ) {
      checkAllStored(name);
    }
    disturb(unstored);
    String value = "v" + ++executions;
    if (link == Link.FAILING_READ) {
      throw new IOException(value);
    }
    return link == Link.LARGE_READ ? value + " ".repeat(50_000) : value;
  }

  private void disturb(long unstored) {
    switch (random.nextInt(8 * chain.size())) {
      case 0, 1, 2, 3, 4, 5 -> {
        crash.run();
        if (unstored > 1 && ledger.state().heldTask("t").isEmpty()) {
          events.add("several results lost");
        }
      }
      case 6, 7, 8, 9 -> kit.worker.sendLingering();
      case 10 -> { // the worker hears of it only with its next report
        ledger.call(number -> new Call.Cancel(number, "t"));
        events.add("cancelled");
      }
      default -> {}
    }
  }

  boolean isCancelled() {
    return events.contains("cancelled");
  }

  /** Notes the start of work that is not repeatable. */
  void noteEffect(String name) {
    checkAllStored(name);
    if (isCancelled()) {
      faults.add(name + " has begun after the cancel");
    }
  }

  private void checkAllStored(String name) {
    if (countUnstored() > 0) {
      faults.add(name + " depends on a result that is not stored");
    }
  }

  private long countUnstored() {
    readHistory();
    return seen.entrySet().stream()
        .filter(it -> !it.getValue().equals(stored.get(it.getKey())))
        .count();
  }

  private void readHistory() {
    ledger.state().openTask("t").stream()
        .flatMap(it -> it.history().entries().stream())
        .forEach(
            it -> stored.computeIfAbsent(it.name(), any -> ledger.unpack(it.result()).asUtf8()));
  }

  void judge() {
    if (!isCancelled()) {
      checkAllStored("the task's result");
    }
    assertEquals(List.of(), faults, chain::toString);
  }
}
