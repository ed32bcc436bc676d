package dev.mesh.testkit.values;

import static dev.mesh.testkit.values.DrawnValue.describe;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.json.roundtrip.WrittenValue.Classes;
import dev.mesh.task.steps.Step;
import dev.mesh.testkit.workflow.WorkflowKit;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.TaskHandle;
import dev.mesh.workflow.TypedTask;
import dev.mesh.workflow.Values;
import dev.mesh.workflow.Workflows;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Takes random values of random types through each place. A value must arrive equal or with a
 * warning, and a new process must see the same, in the same order. {@code -Dmesh.values.seeds} sets
 * the number of seeds.
 */
@Tag("lane2")
class RandomValuesTest {
  private static final int SEEDS = Integer.getInteger("mesh.values.seeds", 150);

  record Saved(DrawnValue.Box<Object> box) {}

  private final List<String> histories = new ArrayList<>();
  private final List<String> seenHere = new ArrayList<>();
  private int changed;

  @Test
  void aValueArrivesAsItWasOrWithAWarning(@TempDir Path folder) throws Exception {
    for (long seed = 1; seed <= SEEDS; seed++) {
      travel(seed);
    }
    assertTrue(changed > 0, "no seed has drawn a value that changes");
    List<String> seenThere = replayInNewProcess(folder);
    assertEquals(SEEDS, seenThere.size());
    for (int i = 0; i < SEEDS; i++) {
      assertEquals(seenHere.get(i), seenThere.get(i), "seed " + (i + 1));
    }
  }

  private void travel(long seed) {
    Journey journey = new Journey(seed);
    DrawnValue drawn = journey.drawn;
    Workflows flows = WorkflowKit.create().workflows();
    List<String> warnings = new ArrayList<>(storeInKey(flows, drawn, seed));
    flows.handle(journey.kind, journey::run);
    flows.handle(journey.child, (payload, steps) -> payload);
    TypedTask<Object> submitted = journey.kind.task(drawn.value).id("t").key("k");
    TaskHandle<Object> task = flows.start(submitted);
    Object reply = task.request(journey.request, drawn.value);
    histories.add(seed + " " + hex(submitted.untyped().payload().toArray()) + historyOf(task));
    task.signal(Journey.END, null);
    Object result = task.result();
    seenHere.add(journey.describeSeen());

    warnings.addAll(task.view().warnings());
    // A client only logs. So its warnings are taken from the writer that it uses.
    Values.write(drawn.value, drawn.type.getType(), Classes.NEED_STRICT)
        .loss()
        .ifPresent(it ->
            Stream.of("the payload of kind 'journey'", "the signal 'ask'", "the child")
                .map(it::describe)
                .forEach(warnings::add));
    journey.seen.put("the reply to 'ask'", reply);
    journey.seen.put("the result", result);
    journey.seen.forEach((place, it) -> check(seed, drawn, place, it, warnings));
    assertTrue(drawn.mayBeLossy || warnings.isEmpty(), "seed " + seed + ": " + warnings);
  }

  /** Stores the value as the state of the key, and takes it through a checkpoint. */
  private List<String> storeInKey(Workflows flows, DrawnValue drawn, long seed) {
    Kind<Void, Void> store = Kind.of("store", Void.class, Void.class);
    Saved saved = new Saved(new DrawnValue.Box<>(drawn.value, 1));
    List<Object> loaded = new ArrayList<>();
    flows.handle(
        store,
        (none, steps) -> {
          steps.step(
              Step.resumable(
                  "save",
                  Boolean.class,
                  checkpoint -> {
                    if (checkpoint.load(Saved.class).map(loaded::add).isEmpty()) {
                      checkpoint.save(saved);
                      throw new IOException("the first try fails");
                    }
                    return true;
                  }));
          assertTrue(steps.keyState(drawn.type).isEmpty());
          steps.setKeyState(drawn.value);
          return null;
        });
    TaskHandle<Void> task = flows.start(store.task(null).key("k"));
    task.result();
    List<String> warnings = task.view().warnings();
    check(seed, drawn, "step 'save'", ((Saved) loaded.get(0)).box().content(), warnings);
    return warnings.stream().filter(it -> !it.contains("checkpoint")).toList();
  }

  private void check(
      long seed, DrawnValue drawn, String place, Object seen, List<String> warnings) {
    String sent = describe(drawn.value, drawn.isOrdered);
    String arrived = describe(seen, drawn.isOrdered);
    if (!drawn.value.equals(seen) || !sent.equals(arrived)) {
      changed++;
      assertTrue(
          warnings.stream().anyMatch(it -> it.contains(place + " as")),
          "seed %d, %s: %s has arrived as %s; %s".formatted(seed, place, sent, arrived, warnings));
    }
  }

  private static String historyOf(TaskHandle<?> task) {
    return task.history(0).entries().stream()
        .map(it -> " " + it.name() + "=" + hex(it.value().toArray()))
        .collect(Collectors.joining());
  }

  private static String hex(byte[] bytes) {
    return HexFormat.of().formatHex(bytes);
  }

  private List<String> replayInNewProcess(Path folder) throws Exception {
    Path in = Files.write(folder.resolve("histories"), histories);
    Path out = folder.resolve("seen");
    Path log = folder.resolve("log");
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                Journey.class.getName(),
                in.toString(),
                out.toString())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    try {
      assertTrue(process.waitFor(Duration.ofMinutes(4).toSeconds(), TimeUnit.SECONDS));
    } finally {
      process.destroyForcibly();
    }
    assertEquals(0, process.exitValue(), Files.readString(log));
    return Files.readAllLines(out);
  }
}
