package dev.mesh.multijvm;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mesh.multijvm.support.Programs;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Lets Prometheus evaluate the rules in {@code config}. */
@Tag("lane2")
class AlertRulesIT {
  @Test
  void firesForAMeshWithoutAnyPeerAndForABlockedKey(@TempDir Path folder) throws Exception {
    assumeTrue(Programs.find("promtool").isPresent(), "promtool is not on the PATH");
    String test =
        """
        rule_files: [%s]
        tests:
          - interval: 1m
            input_series:
              - { series: 'mesh_connectivity_ratio{job="dead", instance="a"}', values: 1x10 stale }
              - { series: 'mesh_connectivity_ratio{job="alive", instance="a"}', values: 1x10 stale }
              - { series: 'mesh_connectivity_ratio{job="alive", instance="b"}', values: 1x200 }
              - { series: 'mesh_alert{job="alive", instance="b", type="blocked-key", subject="k"}', values: 1x200 }
              - { series: 'up{job="other", instance="c"}', values: 0x200 }
            promql_expr_test:
              - expr: count by (job, alertname) (ALERTS{alertstate="firing"})
                eval_time: 3h
                exp_samples:
                  - { labels: '{job="dead", alertname="MeshDown"}', value: 1 }
                  - { labels: '{job="alive", alertname="MeshKeyBlocked"}', value: 1 }
        """
            .formatted(Path.of("../config/prometheus-alerts.yml").toAbsolutePath());
    Path file = Files.writeString(folder.resolve("test.yml"), test);
    Programs.assertHas("SUCCESS", Programs.run("promtool", "test", "rules", file.toString()));
  }
}
