package dev.mesh.cli;

import com.typesafe.config.ConfigFactory;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.client.Pause;
import dev.mesh.cli.client.Ports;
import dev.mesh.cli.node.MeshNode;
import dev.mesh.client.worker.RemoteWorkflows;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Steps;
import java.io.PrintWriter;
import java.io.Writer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.slf4j.LoggerFactory;

/**
 * The program whose classes go into the {@link dev.mesh.cli.start.ClassArchive}. It runs two peers
 * on the loopback address, with their data in the working folder, and then a workflow and the usual
 * commands.
 */
final class Rehearsal {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final long POLL_MILLIS = 200;
  private static final Kind<Order, String> KIND = Kind.of("rehearsal", Order.class, String.class);

  record Order(int parcels) {}

  private Rehearsal() {}

  /** Ends with a halt, because a peer would take an exit for a fault. */
  public static void main(String[] args) {
    int code = ExitCode.FAILED;
    try {
      DefaultLogging.enable();
      rehearse();
      code = ExitCode.DONE;
    } catch (RuntimeException | Error e) {
      LoggerFactory.getLogger(Rehearsal.class).error("The rehearsal has failed", e);
    } finally {
      Runtime.getRuntime().halt(code);
    }
  }

  private static void rehearse() {
    int port = Ports.free();
    int otherPort = Ports.free();
    List<String> seeds = List.of("127.0.0.1:" + port, "127.0.0.1:" + otherPort);
    String url = startOtherPeer(otherPort, seeds).url();
    String up = "up --expect=2 --http=0 --port=" + port + " --seeds=" + String.join(",", seeds);
    run("dev --help");
    new Thread(() -> Main.main(up.split(" ")), "mesh-up").start();
    run("submit --kind=echo --payload=text --wait=30s --mesh=" + url);
    RemoteWorkflows.at(url).handle(KIND, Rehearsal::handle);
    Stream.of(
            "submit --kind=rehearsal --id=one --payload={} --wait=30s",
            "task one",
            "tasks",
            "history one",
            "kv put key value",
            "peers")
        .forEach(command -> run(command + " --mesh=" + url));
  }

  private static MeshNode startOtherPeer(int port, List<String> seeds) {
    Map<String, Object> settings =
        Map.of(
            "mesh.data-dir",
            "other",
            "mesh.seeds",
            seeds,
            "mesh.expect",
            2,
            "mesh.http.port",
            0,
            "pekko.remote.artery.canonical.port",
            port);
    return MeshNode.start(MeshNode.configuration(ConfigFactory.parseMap(settings)));
  }

  private static String handle(Order order, Steps steps) throws Exception {
    steps.sleep(Duration.ofMillis(1));
    return steps.step("pack", String.class, () -> "parcels: " + order.parcels());
  }

  /** Repeats a command until it succeeds, because the peers may not be ready yet. */
  private static void run(String command) {
    long start = System.nanoTime();
    PrintWriter out = new PrintWriter(Writer.nullWriter());
    while (Main.execute(out, out, command.split(" ")) != ExitCode.DONE) {
      if (System.nanoTime() - start > TIMEOUT.toNanos()) {
        throw new IllegalStateException("'%s' still fails after %s".formatted(command, TIMEOUT));
      }
      Pause.millis(POLL_MILLIS);
    }
  }
}
