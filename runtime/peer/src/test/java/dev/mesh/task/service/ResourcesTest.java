package dev.mesh.task.service;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.protocols.placement.Heat;
import dev.mesh.task.telemetry.ProcessorLoad;
import java.util.List;
import java.util.OptionalDouble;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ResourcesTest {
  private double busy = 0.7;
  private long millis;
  private final ProcessorLoad machine = new ProcessorLoad(() -> busy, () -> millis);
  private final Resources resources = new Resources(machine, () -> millis * 1_000_000);

  private void pass(int seconds, int percent) {
    millis += 1_000L * seconds;
    busy = percent / 100.0;
  }

  private List<Integer> bidsAt(int... percents) {
    return IntStream.of(percents)
        .mapToObj(it -> {
          pass(10, it);
          return resources.cpuPercent();
        })
        .toList();
  }

  @Test
  void theBidShowsEachCrossingOfAThresholdWithoutGossip() {
    assertEquals(Heat.UNKNOWN_PERCENT, resources.cpuPercent());
    assertEquals(List.of(75, 75, 81, 80), bidsAt(75, 80, 81, 80));
    assertEquals(OptionalDouble.of(0.7), resources.cpu());
    assertEquals(List.of(30, 29, 30), bidsAt(30, 29, 30));
  }

  @Test
  void anIdlePeerKeepsItsBid() {
    assertEquals(List.of(2, 2, 2, 2), bidsAt(2, 0, 17, 5));
  }

  @Test
  void theLoadIsAMeanOfTheLastSecondsOrUnknown() {
    pass(1, 10);
    assertEquals(10, machine.percent());
    pass(0, 100);
    assertEquals(10, machine.percent());
    pass(1, 100);
    assertEquals(40, machine.percent());
    pass(61, 100);
    assertEquals(Heat.UNKNOWN_PERCENT, machine.percent());
    pass(1, -100);
    assertEquals(Heat.UNKNOWN_PERCENT, machine.percent());
  }
}
