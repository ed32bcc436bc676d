package dev.mesh.cli.client;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.protocols.Bytes;
import dev.mesh.task.TaskView;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class StepsTextTest {
  @Test
  void foldsCallsByNameAndShowsTheirIds() {
    String names =
        "mesh.exact ended:after:key~t pay~1 mail~a_40x pay~2 pay~3 retry:pay~4:1 pay~4 child:ship~_1B";
    List<TaskView.Step> entries =
        Stream.of(names.split(" "))
            .map(it -> new TaskView.Step(it, Instant.EPOCH, Optional.empty(), Bytes.EMPTY))
            .toList();

    assertEquals(
        List.of(
            "steps     pay[1] to pay[4] (4 calls), mail[a@x]",
            "retries   pay[4] (1 retry)",
            "events    ended:after:key~t, child:ship[?]"),
        StepsText.lines(entries, List.of()));
  }
}
