package dev.mesh.teams;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.mesh.protocols.simulation.Seeds;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Two teams run a drawn {@link Program} each, at the same time and then alone. */
@Tag("lane2")
class TwoTeamsTest {
  private static final String MARK = "squad";

  private SecurePeer peer;
  private int teams;

  @Test
  @Timeout(600)
  void aTeamSeesNothingOfAnotherAndGetsTheResultsThatItGetsAlone(@TempDir Path folder) {
    try (SecurePeer started = new SecurePeer(folder, "")) {
      peer = started;
      Seeds.run(1, this::compare);
    }
  }

  private long compare(long seed) {
    // One name begins with the other, so that a prefix without its dot would show.
    String name = newTeam();
    Program first = program(name, 2 * seed);
    Program second = program(name + "z", 2 * seed + 1);
    CompletableFuture<List<String>> beside =
        CompletableFuture.supplyAsync(second::run, it -> new Thread(it).start());
    List<List<String>> together = List.of(first.run(), beside.join());

    assertEquals(program(newTeam(), 2 * seed).run(), together.get(0));
    assertEquals(program(newTeam(), 2 * seed + 1).run(), together.get(1));
    peer.takeLines();
    return together.hashCode();
  }

  private String newTeam() {
    return MARK + teams++ + "y";
  }

  private Program program(String team, long seed) {
    Consumer<String> check =
        answer ->
            assertFalse(
                answer.replaceAll(team + "(?!z)", "").contains(MARK),
                () -> "%s has got %.1000s".formatted(team, answer));
    String limits = "team: %s, onlyKinds: [%s.job]".formatted(team, team);
    return new Program(
        team,
        peer.token(team + "-app", "team: " + team).heardBy(check),
        peer.token(team + "-worker", limits).heardBy(check),
        seed);
  }
}
