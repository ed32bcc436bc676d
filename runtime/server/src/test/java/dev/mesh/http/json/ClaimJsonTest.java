package dev.mesh.http.json;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.protocols.Bytes;
import dev.mesh.task.TaskClaims.Claimed;
import dev.mesh.task.replay.host.Attempt;
import dev.mesh.task.replay.host.HistoryPage;
import dev.mesh.task.replay.host.StepClaims;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Holds the JSON of a claimed task, which the workers of all releases read. */
class ClaimJsonTest {
  private static final Claimed TASK =
      new Claimed(
          "t", "k", Bytes.utf8("p"), 3, 7, Optional.empty(), Optional.empty(), Optional.empty());
  private static final String FIELDS = "'id':'t','kind':'k','payload':'p','attempt':3,'token':7";

  private static String written(StepClaims.Run run) {
    // A whole history needs no further read.
    return ClaimJson.write(null, List.of(run))
        .toCompletableFuture()
        .join()
        .get(0)
        .toString()
        .replace('"', '\'');
  }

  @Test
  void leavesOutWhatAFirstAttemptLacks() {
    StepClaims.Run run = new StepClaims.Run(TASK, HistoryPage.EMPTY, 3, List.of(), Attempt.UNKNOWN);

    assertEquals("{%s,'notes':true,'level':3}".formatted(FIELDS), written(run));
  }

  @Test
  void writesTheAttemptBesideTheTask() {
    List<StepClaims.Batched> batch = List.of(new StepClaims.Batched(TASK, "x", Optional.of("b")));
    StepClaims.Run run =
        new StepClaims.Run(
            TASK,
            HistoryPage.EMPTY,
            4,
            batch,
            new Attempt(Optional.of("s"), 2, Optional.of(0), true, List.of(5L, 9L)));

    assertEquals(
        "{%s,'notes':true,'level':4,'batch':[{%s,'ticket':'x','seed':'b'}],'seed':'s','failures':2,'ownRetries':0,'needsPolicy':true,'ownPauses':[5,9]}"
            .formatted(FIELDS, FIELDS),
        written(run));
  }
}
