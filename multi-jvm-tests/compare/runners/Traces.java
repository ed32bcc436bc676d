package dev.mesh.testkit.workflow;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import dev.mesh.protocols.tasks.data.Compat;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;

/** Writes what each run of the release's drawn workflows sees and does to the file in RESULTS. */
final class Traces {
  /** Matches random values, and the positions of events among the engine's own calls. */
  private static final String INCIDENTAL = "\\w{8}(-\\w{4}){3}-\\w{12}|0\\.\\d{17}|(@|order=)\\d+";

  /** Matches a note for the mesh's figures, which is no entry and which no handler sees. */
  private static final String TRY_NOTE = ", note:try|note:try(, )?";

  private static final int RELEASED_LEVEL = 4;

  public static void main(String[] args) throws IOException {
    try (var out = new PrintStream(System.getenv("RESULTS"), StandardCharsets.UTF_8)) {
      for (long seed = 1; seed <= 60; seed++) {
        write(out, "seed " + seed, trace(seed, Exactness.NEVER));
        write(out, "exact > seed " + seed, trace(seed, Exactness.ALWAYS));
        write(out, "sagas > seed " + seed, SagaSimulationTest.play(seed));
        write(out, "mail > seed " + seed, MailboxSimulationTest.play(seed));
      }
    }
    System.exit(0);
  }

  private static void write(PrintStream out, String name, String trace) {
    var line = JsonNodeFactory.instance.objectNode().put("name", "java/traces > " + name);
    String detail = trace.replaceAll(INCIDENTAL, "*").replaceAll(TRY_NOTE, "");
    out.println(line.put("status", "passed").put("detail", detail));
  }

  /** Plays without crashes, because their points move with each change of the engine's calls. */
  private static String trace(long seed, Exactness exactness) {
    var random = new SplittableRandom(seed);
    var typed =
        Optional.of(new Api.Policy(random.nextInt(4), Optional.empty(), exactness))
            .filter(any -> seed % 2 == 0 || exactness == Exactness.ALWAYS);
    var program = new Programs(random, true, typed.isPresent(), seed % 5 == 1).program();
    var play =
        new Play(
            new Plan(
                seed,
                program,
                Optional.empty(),
                Map.of(),
                typed,
                random.nextBoolean(),
                RELEASED_LEVEL,
                Compat.RELEASE_05,
                false,
                false));
    play.play();
    return play.story + " " + play.story.screens;
  }
}
