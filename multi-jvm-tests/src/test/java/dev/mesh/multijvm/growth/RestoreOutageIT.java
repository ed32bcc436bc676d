package dev.mesh.multijvm.growth;

import static dev.mesh.multijvm.support.Programs.assertHas;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.cli.Main;
import dev.mesh.cli.client.Ports;
import dev.mesh.multijvm.support.Programs;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Takes a peer with very many {@link EndedOrders} from one ledger to four, with the commands of the
 * manual, and prints the wall time and the processor time of each.
 */
@Tag("long")
class RestoreOutageIT {
  private static final int ORDERS = Integer.getInteger("mesh.restore.orders", 1_000_000);
  private static final Duration PATIENCE = Duration.ofMinutes(10);

  /** A set of a million ids does not fit beside what the restore needs. */
  private static final String SMALL_HEAP = "-Xmx160m";

  @TempDir private Path folder;
  private final int http = Ports.free();
  private final String url = "http://127.0.0.1:" + http;

  @Test
  @Timeout(value = 2, unit = TimeUnit.HOURS)
  void allEndedOrdersReachFourLedgersThroughASmallHeap() throws Exception {
    EndedOrders.write(folder.resolve("old"), ORDERS);

    Process old = start("old");
    try {
      Duration before = processorTimeOf(old);
      timed("-Xmx1g", "backup backups --final --mesh " + url);
      System.out.println("the peer during the backup: " + processorTimeOf(old).minus(before));
      long began = System.nanoTime();
      old.destroy();
      old.waitFor();
      System.out.println("stop: " + Duration.ofNanos(System.nanoTime() - began));
    } finally {
      old.destroyForcibly().waitFor();
    }
    String progress = timed(SMALL_HEAP, "restore backups --data new --ledgers 4");
    Process restored = start("new");
    try {
      assertHas("writing ledger 1 of 4", progress);
      checkOrders();
    } finally {
      restored.destroyForcibly().waitFor();
    }
    System.out.println(Programs.shell(folder, "du -sm old backups new"));
  }

  private void checkOrders() throws IOException {
    for (int number = ORDERS - 1; number >= 0; number -= ORDERS / 100) {
      assertEquals(200, statusOf("/v1/tasks/" + OrderPeer.idOf(number)));
    }
    try (InputStream counts = URI.create(url + "/v1/counts").toURL().openStream()) {
      assertHas("\"completed\":" + ORDERS, new String(counts.readAllBytes(), UTF_8));
    }
  }

  /** Starts a peer, and waits until it is ready. */
  private Process start(String data) throws IOException {
    long began = System.nanoTime();
    Process peer =
        new ProcessBuilder(
                mesh(
                    "-XX:+UseG1GC",
                    "up --data %s --port %d --http %d".formatted(data, Ports.free(), http)))
            .directory(folder.toFile())
            .redirectErrorStream(true)
            .redirectOutput(folder.resolve(data + ".log").toFile())
            .start();
    try {
      await()
          .atMost(PATIENCE)
          .failFast(() -> !peer.isAlive())
          .ignoreExceptions()
          .until(() -> statusOf("/v1/ready") == 200);
    } catch (RuntimeException e) {
      peer.destroyForcibly();
      throw new AssertionError(Files.readString(folder.resolve(data + ".log")), e);
    }
    System.out.printf(
        "start of the %s peer: %s, processor %s%n",
        data, Duration.ofNanos(System.nanoTime() - began), processorTimeOf(peer));
    return peer;
  }

  private int statusOf(String path) throws IOException {
    HttpURLConnection call = (HttpURLConnection) URI.create(url + path).toURL().openConnection();
    try {
      return call.getResponseCode();
    } finally {
      call.disconnect();
    }
  }

  private static Duration processorTimeOf(Process process) {
    return process.info().totalCpuDuration().orElseThrow();
  }

  /** Runs a command with the collector that the launcher gives it. */
  private String timed(String heap, String command) throws Exception {
    Object[] words = mesh("-XX:+UseSerialGC " + heap, command).toArray();
    String printed = Programs.shell(folder, "time \"$@\"", words);
    System.out.println(command + "\n" + printed);
    return printed;
  }

  private static List<String> mesh(String javaOptions, String command) {
    List<String> words = new ArrayList<>();
    words.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    words.addAll(List.of("-XX:TieredStopAtLevel=1", "-cp", System.getProperty("java.class.path")));
    words.add("-Dpekko.fail-mixed-versions=off"); // the class path has the multi-node testkit
    words.addAll(List.of(javaOptions.split(" ", -1)));
    words.add(Main.class.getName());
    words.addAll(List.of(command.split(" ", -1)));
    return words;
  }
}
