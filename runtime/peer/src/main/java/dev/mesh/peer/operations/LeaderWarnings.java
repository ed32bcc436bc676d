package dev.mesh.peer.operations;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Diagnosis.Finding;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.leaders.WeakPeerDetector;
import dev.mesh.protocols.leaders.Weakness;
import java.util.ArrayList;
import java.util.List;

/** Warns of the peers that leadership avoids, and of a preferred zone that has no peers. */
public final class LeaderWarnings {
  private LeaderWarnings() {}

  public static List<Finding> of(Directory directory) {
    List<Finding> warnings = new ArrayList<>();
    directory.leaders().avoided().forEach((peer, weakness) -> warnings.add(of(peer, weakness)));
    directory
        .leaders()
        .preferredZone()
        .filter(zone -> !directory.ringZones().containsValue(zone))
        .map(zone ->
            new Finding(
                "the zone '%s' is preferred for leaders, but has no peers".formatted(zone),
                "start a peer there, or run: mesh consensus prefer --undo"))
        .ifPresent(warnings::add);
    return warnings;
  }

  private static Finding of(PeerId peer, Weakness weakness) {
    String check =
        weakness.kind() == Weakness.Kind.RESTARTING
            ? "read its log"
            : "check its network and its load";
    return new Finding(
        describe(peer, weakness), check + "; leaders avoid it until it has been well for a while");
  }

  /** Says in one sentence what is wrong with a peer. */
  public static String describe(PeerId peer, Weakness weakness) {
    return switch (weakness.kind()) {
      case SLOW ->
          "%s is slow: its round trip to a majority took %d ms, and that of most peers %d ms"
              .formatted(peer, weakness.millis(), weakness.othersMillis());
      case UNSTEADY ->
          "%s is unsteady: its round trip to a majority often took %d ms, and that of most peers %d ms"
              .formatted(peer, weakness.millis(), weakness.othersMillis());
      case RESTARTING ->
          "%s is unsteady: it has restarted %d times within %d minutes"
              .formatted(
                  peer, WeakPeerDetector.RESTARTS, WeakPeerDetector.RESTART_WINDOW.toMinutes());
    };
  }
}
