package dev.mesh.served;

import dev.mesh.alerts.Sight;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Keeps the {@link NodeAlerts} of the sights that were asked for last, with their cached reads.
 * Thread-safe.
 */
final class AlertReaders {
  private static final int MAX_KEPT = 64;

  private final ServedPeer mesh;
  private final Map<Sight, NodeAlerts> byLastUse = new LinkedHashMap<>(16, 0.75f, true);

  AlertReaders(ServedPeer mesh) {
    this.mesh = mesh;
  }

  synchronized NodeAlerts of(Sight sight) {
    NodeAlerts reader = byLastUse.computeIfAbsent(sight, it -> new NodeAlerts(mesh, it));
    if (byLastUse.size() > MAX_KEPT) {
      byLastUse.remove(byLastUse.keySet().iterator().next());
    }
    return reader;
  }
}
