package dev.mesh.http.json;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.client.operator.PeerInfo;
import dev.mesh.protocols.tasks.activity.KindActivity;
import dev.mesh.protocols.tasks.activity.KindWorker;
import dev.mesh.protocols.tasks.activity.Minute;
import dev.mesh.task.TaskCounts;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ActivityJsonTest {
  /** The kinds k10 to k49, each with as many waiting tasks as its number says. */
  private static final TaskCounts COUNTS = counts();

  private static TaskCounts counts() {
    TaskCounts.Period hour = new TaskCounts.Period(Duration.ofHours(1), Duration.ofHours(1));
    return new TaskCounts(
        IntStream.range(10, 50).mapToObj(ActivityJsonTest::kind).toList(),
        new TaskCounts.Retention(hour, hour, hour));
  }

  private static TaskCounts.Kind kind(int number) {
    TaskCounts.States states = new TaskCounts.States(number, 0, 0, 0, 0, 0);
    return new TaskCounts.Kind("k" + number, states, TaskCounts.Totals.NONE, Duration.ZERO, 0, 0);
  }

  private static PeerInfo peer(String id, String status) {
    return new PeerInfo(
        id,
        "",
        "",
        status,
        Optional.empty(),
        Optional.empty(),
        List.of(),
        Map.of(),
        Optional.empty(),
        List.of());
  }

  @Test
  void showsTheBusiestKindsAndCountsTheOthers() {
    ActivityJson json = new ActivityJson(COUNTS, "", List.of());
    assertEquals(IntStream.range(20, 50).mapToObj(it -> "k" + it).toList(), json.shownKinds());
    assertEquals(10, json.write(List.of(), List.of()).get("moreKinds").asInt());
  }

  @Test
  void findsAQuietKindByItsPrefix() {
    assertEquals(List.of("k10"), new ActivityJson(COUNTS, "k10", List.of()).shownKinds());
  }

  @Test
  void writesMeanRunTimesAndLeavesOutPeersThatHaveGone() {
    List<KindWorker> workers =
        List.of(
            new KindWorker("a", false, 0),
            new KindWorker("b", false, 0),
            new KindWorker("script", true, 0));
    Minute minute = new Minute(60, 0, 3, 1, 4, 1_000, 700);
    KindActivity activity = new KindActivity("k10", 10, 0, 3_600_000, List.of(minute), workers);

    JsonNode kind =
        new ActivityJson(COUNTS, "k10", List.of(peer("a", "up"), peer("b", "failed")))
            .write(List.of(activity), List.of())
            .at("/kinds/0");

    assertEquals(List.of("a", "script"), kind.get("workers").findValuesAsText("name"));
    assertEquals("1970-01-01T00:01:00Z", kind.at("/lastHour/from").asText());
    assertEquals(250, kind.at("/lastHour/meanRunMs/59").asInt());
  }
}
