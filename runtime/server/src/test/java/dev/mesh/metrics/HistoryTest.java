package dev.mesh.metrics;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.fasterxml.jackson.databind.JsonNode;
import com.typesafe.config.ConfigFactory;
import dev.mesh.persistence.store.Store;
import dev.mesh.persistence.store.StoreSettings;
import dev.mesh.protocols.tasks.activity.Demand;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HistoryTest {
  private static final Instant START = Instant.parse("2030-01-01T00:00:00Z");
  private static final Duration DAY = Duration.ofDays(1);

  private Store store;
  private History history;

  @BeforeEach
  void open(@TempDir Path folder) {
    store = Store.open(folder, StoreSettings.of(ConfigFactory.load()));
    history = new History(store);
  }

  @AfterEach
  void close() {
    store.close();
  }

  private void addLoad(Instant time, double running) {
    history.add(
        time,
        Measurement.of(
            Map.of(
                Metric.PEERS,
                3.0,
                Metric.SLOTS,
                12.0,
                Metric.RUNNING,
                running,
                Metric.RESOURCE_UTILISATION,
                100 * running / 12)));
  }

  private JsonNode report(Instant now, Duration timeframe) {
    return history.report("p", now, timeframe).json(true);
  }

  @ParameterizedTest
  @CsvSource({"0, 1, false", "9, 3, false", "10, 4, false", "12, 4, true"})
  void reportsHowManyPeersWouldKeepAQuarterOfTheSlotsFreeAtPeakLoad(
      int running, int peers, boolean saturated) {
    addLoad(START, running);
    addLoad(START.plusSeconds(90), 0);

    JsonNode peak = report(START.plusSeconds(100), DAY).path("peakLoad");
    assertEquals(peers, peak.path("peersNeeded").asInt());
    assertEquals(saturated, peak.path("saturated").asBoolean());
  }

  @Test
  void keepsMinutesForADayAndHoursForAMonth() {
    Instant sameMinuteSlot = START.plus(DAY).plusSeconds(60);
    addLoad(START, 10);
    addLoad(sameMinuteSlot, 2);
    history.flush();

    assertEquals(2, report(sameMinuteSlot, DAY).at("/peakLoad/running").asInt());
    assertEquals(
        6, report(sameMinuteSlot, History.LONGEST).at("/metrics/load/running/mean").asInt());
    assertFalse(report(START.plus(Duration.ofDays(32)), History.LONGEST).has("peakLoad"));
  }

  @Test
  void keepsThePeakOfEachDemandOnDisk() {
    for (int due : List.of(3, 40, 0)) {
      Demand demand = new Demand("crunch", List.of("gpu"), 8, due, false, 0, 1, 8, "");
      history.add(
          START,
          new Measurement(Map.of(Metric.OUTSIDE_RUNNING, 8.0), Optional.of(List.of(demand))));
      history.flush();
    }

    JsonNode report = report(START, DAY);
    assertEquals(1, report.path("kinds").size());
    assertEquals(
        "kind 'crunch' with [gpu] needed 48 slots, and its workers had 8; outside workers ran up to 8 tasks at once",
        report.path("summary").asText());
  }

  @Test
  void addsUpACounterAcrossRestarts() {
    Stream.of(5.0, 7.0, 1.0)
        .forEach(count -> history.add(START, Measurement.of(Map.of(Metric.SUCCEEDED, count))));
    history.flush();
    history = new History(store);
    history.add(START, Measurement.of(Map.of(Metric.SUCCEEDED, 3.0)));
    history.flush();

    assertEquals(7 + 1 + 3, report(START, DAY).at("/metrics/attempts/succeeded/total").asInt());
  }
}
