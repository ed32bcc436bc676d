package dev.mesh.multijvm.chaos;

import static dev.mesh.testing.Patience.scaledSeconds;

import dev.mesh.multijvm.support.IsolatedRun;
import dev.mesh.multijvm.support.TestMesh;
import dev.mesh.multijvm.support.VirtualNetwork;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Cuts leaders off from the other peers while clients use the shared memory: in both directions, in
 * one direction, and from only one peer. Each peer has its own network interface, so a cut affects
 * all connections.
 */
@Tag("lane2")
class CutOffPeersIT {
  private static final Duration TIMEOUT = scaledSeconds(240);

  @Test
  void memoryIsLinearizableWhileLeadersAreCutOff(@TempDir Path folder) {
    Duration duration = ChaosTime.duration();
    IsolatedRun.run(
        "CutOffPeersIT",
        Chaos.class,
        List.of("-D" + ChaosTime.MINUTES + "=" + duration.toMinutes()),
        List.of(folder.toString()),
        TIMEOUT.plus(duration));
  }

  /** The part of the test that runs in its own network. */
  static final class Chaos {
    private Chaos() {}

    /** Runs the test, and exits with a code other than 0 if it fails. */
    public static void main(String[] args) {
      IsolatedRun.runAndExit(() -> run(Path.of(args[0])));
    }

    private static void run(Path folder) {
      try (VirtualNetwork network = VirtualNetwork.of(3);
          TestMesh mesh =
              TestMesh.onHosts("CutOffPeersIT", folder, network.hosts(), 3).startAll()) {
        List<Fault> faults =
            List.of(
                Fault.isolate(mesh, network),
                Fault.deafen(mesh, network),
                Fault.mute(mesh, network),
                Fault.cutOneLink(mesh, network));
        new ChaosRun("cut-off-peers", mesh).run(faults, ChaosTime.duration());
      }
    }
  }
}
