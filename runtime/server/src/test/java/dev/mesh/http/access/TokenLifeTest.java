package dev.mesh.http.access;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.mesh.http.api.Problem;
import dev.mesh.wire.Wire;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;

class TokenLifeTest {
  private static final long FOR_EVER = 1_000_000;

  private static StoredToken token(Optional<Duration> ttl, long version) {
    TokenLife life = TokenLife.startingAt(Instant.EPOCH, ttl);
    return new StoredToken(
        "t", Role.WORK, Optional.empty(), "0", "", life, NameMoves.NONE, version);
  }

  @Test
  void secretsAndPassesEndWhenTheirCountdownsDo() {
    for (int seed = 1; seed <= 100; seed++) {
      run(new Random(seed), "seed " + seed);
    }
  }

  /** The oracle counts down the seconds of each secret. A pass is made in every second. */
  private static void run(Random random, String seed) {
    Optional<Duration> first = drawTtl(random);
    StoredToken token = token(first, 1);
    long ttl = first.map(Duration::toSeconds).orElse(FOR_EVER);
    List<Long> left = new ArrayList<>(List.of(ttl));
    List<String> passes = new ArrayList<>();
    int endedPasses = 0;
    for (int second = 1; second < 40; second++) {
      Instant now = Instant.ofEpochSecond(second);
      passes.add(token.id());
      left.replaceAll(it -> it - 1);
      endedPasses = left.get(left.size() - 1) > 0 ? endedPasses : passes.size();
      if (random.nextInt(4) == 0) {
        Duration overlap = Duration.ofSeconds(random.nextInt(10));
        Optional<Duration> asked = drawTtl(random);
        TokenLife life = token.life().rotated(token.hash(), now, overlap, asked);
        token = token.with("" + left.size(), Wire.parse("it", Wire.write(life), TokenLife.class));
        ttl = asked.map(Duration::toSeconds).orElse(ttl);
        long most = Math.min(ttl, overlap.toSeconds());
        left.replaceAll(it -> Math.min(it, most));
        left.add(ttl);
      }
      TokenTable table = new TokenTable(List.of(token));
      for (int i = 0; i < left.size(); i++) {
        assertEquals(left.get(i) > 0, isValid(table.ofSecret("" + i), now), seed);
      }
      for (int i = 0; i < passes.size(); i++) {
        assertEquals(i >= endedPasses, isValid(table.ofId(passes.get(i)), now), seed);
      }
    }
  }

  private static Optional<Duration> drawTtl(Random random) {
    return Optional.of(Duration.ofSeconds(1 + random.nextInt(12)))
        .filter(any -> random.nextBoolean());
  }

  private static boolean isValid(Optional<TokenTable.Access> access, Instant now) {
    return access.filter(it -> it.isValid(() -> now)).isPresent();
  }

  @Test
  void atMostTenEarlierSecretsAreValid() {
    TokenLife life = token(Optional.empty(), 1).life();
    for (int i = 0; i < 10; i++) {
      life = rotated(life, 1);
    }
    TokenLife full = life;

    assertEquals(409, assertThrows(Problem.class, () -> rotated(full, 1)).status());
    assertEquals(List.of(), rotated(full, 0).replaced());
  }

  @Test
  void aLaggingReplicaUndoesNoRotation() {
    StoredToken old = token(Optional.empty(), 1);
    StoredToken next = token(Optional.empty(), 2).with("1", rotated(old.life(), 0));

    assertEquals(next, new TokenTable(List.of(next)).latestOf(old));
    assertEquals(next, new TokenTable(List.of(old)).latestOf(next));
  }

  private static TokenLife rotated(TokenLife life, int overlapHours) {
    return life.rotated("0", Instant.EPOCH, Duration.ofHours(overlapHours), Optional.empty());
  }
}
