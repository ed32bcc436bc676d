package dev.mesh.metrics;

import dev.mesh.client.operator.Alert;
import dev.mesh.client.operator.Alerts;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import java.util.ArrayList;
import java.util.List;

/** Exports the {@link Alerts} of the mesh: one series for each alert. Not thread-safe. */
final class AlertMeters {
  private final MultiGauge raised;
  private final MultiGauge checked;

  AlertMeters(MeterRegistry registry) {
    raised =
        MultiGauge.builder("mesh_alert")
            .description("1 for each alert of 'mesh status'. Aggregate peers with max.")
            .register(registry);
    checked =
        MultiGauge.builder("mesh_alert_checked")
            .description("1 if this peer could check a type of alerts, else 0.")
            .register(registry);
  }

  void update(Alerts alerts) {
    List<MultiGauge.Row<?>> rows = new ArrayList<>();
    for (Alert alert : alerts.listed()) {
      rows.add(MultiGauge.Row.of(tags(alert.type()).and("subject", alert.subject()), 1));
    }
    raised.register(rows, true);
    List<MultiGauge.Row<?>> types = new ArrayList<>();
    for (String type : Alert.TYPES) {
      types.add(MultiGauge.Row.of(tags(type), alerts.unchecked().contains(type) ? 0 : 1));
    }
    checked.register(types, true);
  }

  private static Tags tags(String type) {
    return Tags.of("type", type);
  }
}
