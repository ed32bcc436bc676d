package dev.mesh.multijvm.teams;

import static dev.mesh.multijvm.support.Programs.assertHas;
import static dev.mesh.multijvm.support.Programs.shell;

import dev.mesh.multijvm.support.Languages;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs Python, TypeScript and the command line, which find their tokens in the environment. */
@Tag("lane2")
class TeamProgramsIT {
  @TempDir private static Path folder;
  private static TeamPeer peer;

  @BeforeAll
  static void start() {
    peer = new TeamPeer(folder);
  }

  @AfterAll
  static void stop() {
    peer.close();
  }

  @Test
  void pythonWorksWithScopedTokens() throws Exception {
    Languages.assumePython();
    String tests = " PYTHONPATH=. python3 -B tests/teams_at_peer.py";
    assertHas("\nOK", shell(Languages.PYTHON, peer.environment() + tests));
  }

  @Test
  void typeScriptWorksWithScopedTokens() throws Exception {
    Languages.buildTypeScript();
    String tests = " node --test --test-reporter=tap dist/test/teams-at-peer.js";
    assertHas("# fail 0\n# cancelled 0", shell(Languages.TYPESCRIPT, peer.environment() + tests));
  }

  @Test
  void theCommandLineWorksWithTheTokenOfATeam() throws Exception {
    assertHas(
        TeamCommands.PASSED,
        shell(
            folder,
            peer.environment() + " \"$1/bin/java\" -XX:TieredStopAtLevel=1 -cp \"$2\" $3",
            System.getProperty("java.home"),
            System.getProperty("java.class.path"),
            TeamCommands.class.getName()));
  }

  @Test
  void theListOfTokensShowsTheirScopes() {
    String list = peer.asAdmin(0, "token list");
    assertHas("billing.order,billing.part,billing.count", list.replace(", ", ","));
    assertHas("hooks.example.org", list);
    assertHas("write 'shop.mail'", peer.asAdmin(2, "token add a --team shop --only-kinds mail"));
  }
}
