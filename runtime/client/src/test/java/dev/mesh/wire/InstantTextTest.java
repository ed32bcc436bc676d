package dev.mesh.wire;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Instant;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class InstantTextTest {
  @Test
  void writesEveryTimeLikeTheJdk() {
    Stream<Instant> edges =
        Stream.of(
                "1969-12-31T23:59:59.999Z",
                "1970-01-01T00:00:00.001Z",
                "2028-02-29T10:00:00Z",
                "2028-02-29T10:00:00.100Z",
                "2028-02-29T10:00:00.000001Z",
                "9999-12-31T23:59:59.999Z",
                "+10000-01-01T00:00:00.001Z")
            .map(Instant::parse);
    Stream<Instant> drawn =
        new Random(1).longs(2_000, 0, 300_000_000_000_000L).mapToObj(Instant::ofEpochMilli);

    Stream.concat(edges, drawn).forEach(it -> assertEquals(it.toString(), InstantText.of(it)));
  }
}
