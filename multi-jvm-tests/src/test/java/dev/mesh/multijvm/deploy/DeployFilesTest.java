package dev.mesh.multijvm.deploy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class DeployFilesTest {
  @Test
  void everySupervisorWaitsForTheLongestStop() {
    Config defaults = ConfigFactory.defaultReference();
    long stopSeconds =
        Stream.of("mesh.hooks.timeout", "mesh.node.grace-period", "mesh.node.leave-timeout")
            .mapToLong(key -> defaults.getDuration(key).toSeconds())
            .sum();
    for (String seconds :
        List.of(
            DeployFile.COMPOSE.find("^  stop_grace_period: (\\d+)s$"),
            DeployFile.KUBERNETES.find("^ +terminationGracePeriodSeconds: (\\d+)$"),
            DeployFile.SYSTEMD.find("^TimeoutStopSec=(\\d+)$"))) {
      assertTrue(Long.parseLong(seconds) > stopSeconds, seconds);
    }
  }

  @Test
  void kubernetesRestartsNoPodByItself() {
    assertEquals("OnDelete", DeployFile.KUBERNETES.find("^  updateStrategy:\\n +type: (\\w+)"));
  }
}
