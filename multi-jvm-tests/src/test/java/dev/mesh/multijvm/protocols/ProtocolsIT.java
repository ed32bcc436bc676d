package dev.mesh.multijvm.protocols;

import static org.junit.jupiter.api.Assertions.fail;

import dev.mesh.testkit.MultiNodeRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs all specs in one launch of three JVMs, and reports each spec as a test. */
class ProtocolsIT {
  /** In the order of the run. The last spec leaves only two peers. */
  static final List<Spec> SPECS =
      List.of(
          new GossipSpec(),
          new PbftSpec(),
          new RaftSpec(),
          new AuctionSpec(),
          new HeartbeatSpec(),
          new ShardingSpec());

  @TempDir static Path folder;

  private static Optional<AssertionError> failure = Optional.empty();

  @BeforeAll
  @Timeout(value = 10, unit = TimeUnit.MINUTES)
  static void launch() throws IOException {
    PbftSpec.writeTrustList(folder);
    try {
      MultiNodeRun.of(Node.class, Node.ROLES)
          .settings(Node.settings(folder))
          .timeout(Duration.ofMinutes(9))
          .run(folder);
    } catch (AssertionError e) {
      failure = Optional.of(e);
    }
  }

  @TestFactory
  Stream<DynamicTest> specs() {
    return SPECS.stream().map(spec -> DynamicTest.dynamicTest(spec.name(), () -> check(spec)));
  }

  private static void check(Spec spec) {
    for (String role : Node.ROLES) {
      if (!Files.exists(Node.passed(folder, spec, role))) {
        fail("role %s has not passed %s".formatted(role, spec.name()), failure.orElse(null));
      }
    }
  }

  @AfterAll
  static void allRolesHaveEndedInOrder() {
    failure.ifPresent(it -> fail("the run has failed", it));
  }
}
