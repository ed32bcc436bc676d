package dev.mesh.multijvm.samples.writer;

import static dev.mesh.multijvm.samples.writer.Request.delete;
import static dev.mesh.multijvm.samples.writer.Request.get;
import static dev.mesh.multijvm.samples.writer.Request.post;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.PrimitiveIterator;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/**
 * Writes a sample: starts three peers, stores the {@link Contents} twice, makes a backup, and kills
 * the peers in the middle of the {@link LateWrites}.
 *
 * <p>Arguments: the main class of the command line, an empty folder for the sample, and a folder
 * for everything else.
 */
public final class SampleWriter {
  /** The time that the writer may take. The workflows wake up after it. */
  private static final Duration SLEEP = Duration.ofMinutes(8);

  /** The number of commands after which a pBFT group has a stable checkpoint. */
  private static final int PBFT_CHECKPOINT = 130;

  private static final String FILLER = " ".repeat(60_000);
  private static final int FILLERS_IN_A_LOG = 19;
  private static final int GRANTS_IN_A_LOG = 2_200;
  private static final int LOCKERS = 20;

  private final Path folder;
  private final Path scratch;
  private final SampleMesh mesh;
  private final SampleClient client;
  private final Processes processes;
  private final Recorder recorder = new Recorder();
  private final Map<String, String> facts = new TreeMap<>();

  private SampleWriter(String mainClass, Path folder, Path scratch) {
    // Peers store each other's addresses. Tests use no ports in this range, so the peers of an
    // opened sample do not meet those of another test.
    PrimitiveIterator.OfInt ports =
        IntStream.range(10_100, 12_000).filter(SampleWriter::isFree).iterator();
    this.folder = folder;
    this.scratch = scratch;
    this.mesh = new SampleMesh(folder, ports::nextInt);
    this.client = mesh.client(0);
    this.processes = new Processes(mesh, scratch, mainClass);
  }

  public static void main(String[] args) throws IOException, InterruptedException {
    new SampleWriter(args[0], Path.of(args[1]), Path.of(args[2])).write();
  }

  private void write() throws IOException, InterruptedException {
    List<Contents> rounds =
        Sample.ROUNDS.stream().map(round -> new Contents(mesh, recorder, facts, round)).toList();
    facts.put(Sample.ABSENT_KEY, SampleMesh.publicKey(processes::run, scratch.resolve("absent")));
    mesh.writeTrustList(processes::run, facts.get(Sample.ABSENT_KEY), List.of());

    report("storing the first round");
    processes.startAll();
    Instant wakesAt = Instant.now().plus(SLEEP);
    rounds.get(0).store(wakesAt);
    report("filling the logs until the state machines write snapshots");
    fillLogs();
    report("restarting, so that the stores have table files");
    processes.killAll();
    processes.startAll();
    report("storing the second round");
    rounds.get(1).store(wakesAt);
    facts.put("notebook", client.call(get("/notebook/raft")).asText());
    new Sample(wakesAt.toEpochMilli(), recorder.ask(client), facts).writeTo(folder);

    report("making the backup");
    String url = "http://127.0.0.1:" + client.httpPort();
    processes.run(List.of("backup", folder.resolve("backups").toString(), "--mesh=" + url));
    rounds.forEach(Contents::awaitAsleep);
    report("killing the peers");
    LateWrites.sendAndKill(client, processes, facts.get("logged-reader"));
  }

  /** Writes over 1 MiB to the logs of the state machines that are held in memory. */
  private void fillLogs() {
    for (int i = 0; i < FILLERS_IN_A_LOG; i++) {
      client.call(post("/notebook/raft", i + FILLER));
      client.call(post("/v1/tasks", "{'kind':'sha256','payload':'" + FILLER + "'}"));
      client.call(post("/v1/decisions", "{'body':'filler" + FILLER + "','voters':['ada']}"));
    }
    IntStream.range(0, PBFT_CHECKPOINT).forEach(i -> client.call(post("/notebook/pbft", "" + i)));
    IntStream.range(0, LOCKERS)
        .mapToObj(
            i -> CompletableFuture.runAsync(() -> fillLockLog(i), job -> new Thread(job).start()))
        .toList()
        .forEach(CompletableFuture::join);
  }

  private void fillLockLog(int locker) {
    String path = "/v1/locks/" + "x".repeat(195) + locker;
    for (int i = 0; i < GRANTS_IN_A_LOG / LOCKERS; i++) {
      lockAndRelease(path, facts.get("stored-reader"));
    }
  }

  private void lockAndRelease(String path, String session) {
    JsonNode grant = client.call(post(path, "{'session':'" + session + "'}"));
    client.call(delete(path + "?session=" + session + "&token=" + grant.path("token").asText()));
  }

  private static void report(String step) {
    System.err.println("make-sample: " + step);
  }

  private static boolean isFree(int port) {
    try (ServerSocket socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
      return socket.isBound();
    } catch (IOException e) {
      return false;
    }
  }
}
