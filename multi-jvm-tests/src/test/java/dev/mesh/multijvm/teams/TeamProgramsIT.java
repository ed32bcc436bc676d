package dev.mesh.multijvm.teams;

import static dev.mesh.multijvm.support.Programs.assertHas;
import static dev.mesh.multijvm.support.Programs.shell;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.mesh.multijvm.support.Browser;
import dev.mesh.multijvm.support.Languages;
import dev.mesh.multijvm.support.Timed;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs Python, TypeScript, the command line and the page with the tokens of teams. */
@Tag("lane2")
@Timed(minutes = 5)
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
  void thePageShowsATeamItsOwnWork() throws Exception {
    peer.asAdmin(0, "submit --kind billing.seen --id shop.seen");
    peer.asAdmin(0, "submit --kind shop.hidden --id shop.hidden");
    peer.asAdmin(1, "submit --kind sleep --payload never --retries 0 --id billing.jam --wait 1m");
    try (Browser browser = new Browser()) {
      browser.open(peer.url());
      browser.awaitText("needs a valid token");
      browser.enter("token", peer.token("billing"));
      browser.awaitText(
          "Overview of billing", "of kind 'sleep' failed", "billing.seen", "Failures by error");
      for (String it : List.of("shop.hidden", "cannot be", "your token", "Replication")) {
        assertFalse(browser.text().contains(it), browser::text);
      }
      browser.takeScreenshots("team-overview");
      browser.open(peer.url() + "/#/tasks?kind=billing.seen");
      browser.awaitText("shop.seen");
      browser.open(peer.url() + "/#/peers");
      browser.awaitText("needs a token without a scope");
    }
  }

  @Test
  void theListOfTokensShowsTheirScopes() {
    String list = peer.asAdmin(0, "token list");
    assertHas("billing.order,billing.part,billing.count", list.replace(", ", ","));
    assertHas("hooks.example.org", list);
    assertHas("write 'shop.mail'", peer.asAdmin(2, "token add a --team shop --only-kinds mail"));
  }
}
