package dev.mesh.multijvm.samples;

import static dev.mesh.multijvm.samples.writer.Request.get;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.multijvm.samples.writer.SampleClient;

/** Ends the work that the writer's class {@code Level3Data} has left in one round. */
final class Level3Checks extends RoundChecks {
  Level3Checks(OpenedSample opened, SampleClient client, String round) {
    super(opened, client, round);
  }

  void finishesAll() {
    go("rows");
    assertText("rows", "100 rows are their own");
    assertEquals("größer", await("rows:enlarge", "completed").at("/taskHeaders/customer").asText());

    go("chain");
    client.await(
        get("/v1/tasks/@-chain").inRound(round),
        it -> it.body().path("state").asText().contains("three"));
    go("chain");
    assertText("chain", "three");
  }
}
