package dev.mesh.multijvm.samples.writer;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.mesh.Mesh;
import dev.mesh.memory.Memory;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.Task;
import dev.mesh.task.steps.Step;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Request;
import dev.mesh.workflow.Signal;
import dev.mesh.workflow.Steps;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.function.BiConsumer;

/**
 * The handlers of the {@link Level4Data}. The steps write their effects to the namespace {@code
 * effects}, under the id of their task. This class needs the API of 2161f865; see {@link Handlers}.
 */
public final class SampleExactWorkflows implements BiConsumer<Mesh, String> {
  private static final Kind<String, String> PARCEL = kind("parcel");
  private static final Signal<Integer> ITEM = Signal.of("item", Integer.class);

  private String phase;
  private Memory effects;

  @Override
  public void accept(Mesh mesh, String phaseOfPeer) {
    phase = phaseOfPeer;
    effects = mesh.memory("effects");
    mesh.workflows().handle(kind("saga"), this::saga);
    mesh.workflows().handle(PARCEL, (_, steps) -> "parcel");
    mesh.workflows().handle(kind("trip"), this::trip);
    mesh.workflows().handle(kind("basket"), this::basket);
    mesh.workflows().handle(kind("backlog"), SampleExactWorkflows::backlog);
    mesh.workflows().handle(kind("wallet"), this::wallet);
    mesh.workflows().handle(kind("glance"), (_, steps) -> stateOf(steps));
  }

  private static Kind<String, String> kind(String name) {
    return Kind.of(name, String.class, String.class).exact().retries(0);
  }

  /** Makes three calls with undos. The payload says what happens then, or in the middle undo. */
  private String saga(String plan, Steps steps) throws Exception {
    steps.withId("größe 7").step(undoable(steps, "reserve", "release"));
    steps
        .start("send", PARCEL.task(""), was -> recall(plan, was.result().orElseThrow(), steps))
        .get();
    steps.step(undoable(steps, "charge", "refund"));
    switch (plan) {
      case "shield" -> steps.uncancellable(() -> steps.signal("go"));
      case "hang", "break" -> throw new PermanentFailure("out of stock");
      case "doubt" -> {
        return steps.step(
            Step.of("wire", String.class, this::blockWhenWritten)
                .atMostOnce()
                .timeout(Duration.ofMillis(100)));
      }
      default -> steps.signal("go");
    }
    return steps.step(effect(steps, "confirm"));
  }

  private void recall(String plan, String parcel, Steps steps) throws Exception {
    steps.step(effect(steps, "recall-" + parcel));
    if (plan.equals("pause")) {
      steps.signal("returned");
    }
    steps.step(
        "restock",
        () -> {
          write(steps, "restock", steps.idempotencyKey());
          if (plan.equals("hang")) {
            steps.progress("restocking");
            blockWhenWritten();
          } else if (plan.equals("break") && isWritten()) {
            throw new IOException("the store is closed");
          }
        });
  }

  private String trip(String planOfChild, Steps steps) throws Exception {
    steps.step(undoable(steps, "book", "unbook"));
    return steps.run(kind("saga").task(planOfChild));
  }

  /** Listens until the item 0 comes. Only the code that opens a sample takes a word as a tip. */
  private String basket(String unused, Steps steps) throws Exception {
    List<String> items = new ArrayList<>();
    steps.listen(
        Request.of("put", Integer.class, String.class),
        put -> {
          if (put.value() < 0) {
            put.reject("negative when " + phase);
          } else {
            items.add(put.value() + " from " + put.headers().get("user"));
            put.reply(steps.withId(put.value()).step(effect(steps, "put")));
          }
        });
    steps.listen(Signal.of("hold", String.class), any -> steps.signal("go"));
    Class<?> tip = isWritten() ? Integer.class : String.class;
    steps.listen(Signal.of("tip", tip), it -> items.add("tip " + it));
    steps.until(() -> items.stream().anyMatch(it -> it.startsWith("0 ")));
    return String.join(", ", items);
  }

  /**
   * Continues as new with all its items unread, and then takes them as the payload says. A child
   * holds the task back, because one more signal would move the whole queue into the history.
   */
  private static String backlog(String way, Steps steps) throws Exception {
    if (way.startsWith("later ")) {
      steps.signal("go");
      steps.continueAsNew(way.substring("later ".length()));
    }
    steps.start("gate", Task.of("gate")).get();
    List<Integer> items = new ArrayList<>();
    if (way.equals("poll")) {
      for (Optional<Integer> item = steps.signal(ITEM, Duration.ZERO);
          item.isPresent();
          item = steps.signal(ITEM, Duration.ZERO)) {
        items.add(item.get());
      }
    } else {
      while (items.size() < Sample.QUEUED_SIGNALS) {
        items.add(steps.signal(ITEM));
      }
    }
    return steps.step("bill", String.class, items::toString);
  }

  private String wallet(String word, Steps steps) throws Exception {
    steps.setKeyState(steps.step("stamp", String.class, () -> word + " when " + phase));
    if (word.equals("wait")) {
      steps.signal("go");
    }
    return stateOf(steps);
  }

  private static String stateOf(Steps steps) {
    return steps.keyState(String.class).orElse("none");
  }

  private Step<String> undoable(Steps steps, String name, String undo) {
    return effect(steps, name)
        .undo(was -> steps.step(undo, String.class, () -> write(steps, undo, was.key())));
  }

  private Step<String> effect(Steps steps, String name) {
    return Step.of(name, String.class, () -> write(steps, name, steps.idempotencyKey()));
  }

  /** Adds a line to the task's effects, unless the line repeats the last one. */
  private String write(Steps steps, String what, String key) throws Exception {
    String line = "%s %s %s\n".formatted(phase, what, key);
    String lines =
        effects
            .get(steps.id())
            .toCompletableFuture()
            .get()
            .map(it -> it.value().asUtf8())
            .orElse("");
    if (!lines.endsWith(line)) {
      effects.put(steps.id(), (lines + line).getBytes(UTF_8)).toCompletableFuture().get();
    }
    return what + " when " + phase;
  }

  private String blockWhenWritten() throws InterruptedException {
    if (isWritten()) {
      new CountDownLatch(1).await();
    }
    return "done when " + phase;
  }

  private boolean isWritten() {
    return phase.equals(SampleApplication.WRITTEN);
  }
}
