package dev.mesh.testkit;

import static dev.mesh.multijvm.support.Programs.assertHas;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** The settings and the failures of a multi-node run. {@code ProtocolsIT} has a run that passes. */
class MultiNodeRunTest {
  private static final List<String> ROLES = List.of("a", "b");

  @TempDir Path folder;

  /** Role "b" fails, and role "a" never ends. */
  static final class Mistaken extends MeshNodeSpec {
    @Override
    protected void test() throws IOException, InterruptedException {
      Files.writeString(
          folder().resolve(myself().name() + ".pid"), Long.toString(ProcessHandle.current().pid()));
      assertRefused("no role 'x'; choose one of [a, b]", () -> is("x"));
      assertRefused("stop another role", () -> restart("a", () -> {}));
      barrier("started");
      if (is("b")) {
        isolate("a");
      }
      new CountDownLatch(1).await();
    }
  }

  @Test
  @Tag("lane2")
  void aFailedRoleEndsAllJvmsAndReportsItsException() throws IOException {
    assertEquals(
        "role b has failed: java.lang.IllegalStateException: role 'b' cannot call isolate; put the call inside if (is(\"a\"))",
        firstLineOfFailure(mistaken()));
    long pid = Long.parseLong(Files.readString(folder.resolve("a.pid")));
    assertFalse(ProcessHandle.of(pid).isPresent());
  }

  @Test
  void aRunEndsAtItsTimeOut() {
    assertEquals(
        "the roles have not ended within PT0.001S",
        firstLineOfFailure(mistaken().timeout(Duration.ofMillis(1))));
  }

  @Test
  void refusesRunsThatCannotWork() {
    for (List<String> roles : List.of(List.<String>of(), List.of("a", "a"), List.of("a,b"))) {
      assertRefused("cannot name peers", () -> MultiNodeRun.of(Mistaken.class, roles));
    }
    assertRefused("cannot be created", () -> MultiNodeRun.of(MeshNodeSpec.class, ROLES));
    assertRefused("give a positive one", () -> mistaken().timeout(Duration.ZERO));
    assertRefused("'no.conf' cannot", () -> mistaken().configuration("no.conf").run(folder));
    assertRefused("${missing}", () -> mistaken().settings("a = ${missing}").run(folder));
    assertRefused("start it with MultiNodeRun", Mistaken::new);
  }

  @Test
  void replacesTheApplicationsAddressesAndKeepsTheRest() {
    Config config = ConfigFactory.load(configOfB("multi-node-application.conf", "mesh.expect = 1"));
    assertEquals("b", config.getString("shop.branch"));
    assertEquals("shop.Downing", config.getString("pekko.cluster.downing-provider-class"));
    assertEquals(1, config.getInt("mesh.expect"));
    assertEquals(0, config.getInt("mesh.http.port"));
    assertEquals(0, config.getInt("mesh.replication.link-port"));
    assertFalse(config.getBoolean("pekko.coordinated-shutdown.exit-jvm"));
    assertEquals(
        List.of("pekko://mesh@127.0.0.1:1"), config.getStringList("pekko.cluster.seed-nodes"));
  }

  @Test
  void addsNoServerAndLetsAManagedClusterFormByItself() {
    Config config = configOfB("", "mesh.manage-cluster = on");
    assertFalse(config.hasPath("mesh.http.port"));
    assertFalse(config.hasPath("pekko.cluster.seed-nodes"));
  }

  private Config configOfB(String configuration, String settings) {
    List<String> addresses = List.of("127.0.0.1:1", "127.0.0.1:2");
    return new RoleSettings(ROLES, addresses, folder, folder, configuration, settings)
        .configOf("b");
  }

  private static MultiNodeRun mistaken() {
    return MultiNodeRun.of(Mistaken.class, ROLES);
  }

  private String firstLineOfFailure(MultiNodeRun run) {
    String message = assertThrows(AssertionError.class, () -> run.run(folder)).getMessage();
    return message.lines().findFirst().orElseThrow();
  }

  private static void assertRefused(String reason, Executable call) {
    assertHas(reason, assertThrows(RuntimeException.class, call).getMessage());
  }
}
