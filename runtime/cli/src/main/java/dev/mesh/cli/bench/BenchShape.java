package dev.mesh.cli.bench;

import dev.mesh.cli.client.CliException;
import dev.mesh.task.steps.Pending;
import dev.mesh.task.steps.Step;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Steps;
import dev.mesh.workflow.Workflows;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The workflows of {@code mesh bench shapes}, in shapes that programs commonly have. */
enum BenchShape {
  /** Three steps with undos. */
  SAGA(64) {
    @Override
    void run(Steps steps) throws Exception {
      for (int i : numbers(3)) {
        steps.withId(i).step(work(i).undo(was -> steps.withId(i).step("undo", () -> {})));
      }
    }
  },

  /** Three steps that each block for 200 ms. */
  SLOW(1_000) {
    @Override
    void run(Steps steps) throws Exception {
      for (int i : numbers(3)) {
        steps.withId(i).step("work", () -> Thread.sleep(200));
      }
    }
  },

  /** A hundred steps in a row. */
  LONG(16) {
    @Override
    void run(Steps steps) throws Exception {
      for (int i : numbers(100)) {
        steps.withId(i).step(work(i));
      }
    }
  },

  /** Twenty steps in parallel. */
  WIDE(16) {
    @Override
    void run(Steps steps) throws Exception {
      List<Pending<Integer>> started = new ArrayList<>();
      for (int i : numbers(20)) {
        started.add(steps.withId(i).start(work(i)));
      }
      steps.all(started);
    }
  },

  /** Ten steps with results of 20 KB. */
  AGENT(16) {
    @Override
    void run(Steps steps) throws Exception {
      for (int i : numbers(10)) {
        steps.withId(i).step("work", String.class, () -> noise(20_000));
      }
    }
  },

  /** One step with a result of 1 MB. */
  LARGE(8) {
    @Override
    void run(Steps steps) throws Exception {
      steps.step("work", String.class, () -> noise(1_000_000));
    }
  },

  /** Twenty children in parallel. */
  FAN(16) {
    @Override
    void run(Steps steps) throws Exception {
      List<Pending<Integer>> started = new ArrayList<>();
      for (int i : numbers(20)) {
        started.add(steps.start("leaf-" + i, LEAF.task(i)));
      }
      steps.all(started);
    }
  },

  /** Ten children in a row. */
  CHAIN(16) {
    @Override
    void run(Steps steps) throws Exception {
      for (int i : numbers(10)) {
        steps.start("leaf-" + i, LEAF.task(i)).get();
      }
    }
  },

  /** Ten steps, each followed by a sleep of 20 ms. */
  POLL(64) {
    @Override
    void run(Steps steps) throws Exception {
      for (int i : numbers(10)) {
        steps.withId(i).step(work(i));
        steps.sleep(Duration.ofMillis(20));
      }
    }
  };

  /** Enough for the shape with the most clients. */
  private static final int SLOTS = 1_000;

  private static final Kind<Integer, Integer> LEAF =
      Kind.of("leaf", Integer.class, Integer.class).exact().concurrency(SLOTS);

  /** The number of clients at full load. */
  final int clients;

  BenchShape(int clients) {
    this.clients = clients;
  }

  static BenchShape named(String name) {
    return Stream.of(values())
        .filter(it -> it.toString().equals(name))
        .findFirst()
        .orElseThrow(() ->
            CliException.wrongUsage(
                "'%s' is no shape; choose from %s".formatted(name, List.of(values()))));
  }

  abstract void run(Steps steps) throws Exception;

  String kind() {
    return "shape-" + this;
  }

  /** Returns the name on the command line. */
  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }

  /** Registers all workflows and their children. Each workflow returns its payload. */
  static void handleAll(Workflows worker) {
    worker.handle(LEAF, (number, steps) -> number);
    for (BenchShape shape : values()) {
      worker.handle(
          Kind.of(shape.kind(), byte[].class, byte[].class).exact().concurrency(SLOTS),
          (payload, steps) -> {
            shape.run(steps);
            return payload;
          });
    }
  }

  private static int[] numbers(int count) {
    return IntStream.range(0, count).toArray();
  }

  private static Step<Integer> work(int result) {
    return Step.of("work", Integer.class, () -> result);
  }

  /** Returns hexadecimal digits, which the store cannot compress. */
  private static String noise(int length) {
    byte[] random = new byte[length / 2];
    ThreadLocalRandom.current().nextBytes(random);
    return HexFormat.of().formatHex(random);
  }
}
