package dev.mesh.multijvm.deploy;

import static dev.mesh.multijvm.deploy.DeployFile.COMPOSE;
import static dev.mesh.multijvm.deploy.DeployFile.KUBERNETES;
import static dev.mesh.multijvm.deploy.DeployFile.MANUAL;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mesh.client.Credentials;
import dev.mesh.multijvm.support.Programs;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the commands, settings and probes of the image, the Compose file and the manifests. */
@Tag("long")
@Timeout(value = 20, unit = TimeUnit.MINUTES)
class ContainersIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(8);
  private static final String POD_STOP_SECONDS = "terminationGracePeriodSeconds: (\\d+)";
  private static final Pattern REMOVAL =
      Pattern.compile("Removing \\[|Replacing the actor system|has failed, declared");

  @TempDir static Path imageFolder;
  private static Image image;

  /** Has no certificate and no token, like a probe. */
  private static HttpClient stranger;

  @TempDir Path folder;
  private final List<Container> containers = new ArrayList<>();
  private final List<Cgroup> cgroups = new ArrayList<>();

  @BeforeAll
  @Timeout(value = 20, unit = TimeUnit.MINUTES)
  static void buildImage() throws Exception {
    image = Image.build(imageFolder);
    stranger = client("ca.pem");
  }

  @AfterEach
  void removeContainers() throws IOException {
    containers.forEach(Container::close);
    for (Cgroup cgroup : cgroups) {
      cgroup.close();
    }
  }

  @Test
  void theImagesDefaultCommandRunsAPeer() throws Exception {
    create(1);
    containers.get(0).start(List.of(), Image.defaultCommand(), containerSettings(), containers);
    awaitReady();
  }

  @Test
  void theServicesOfComposeFormAMeshAndStopInTime() throws Exception {
    List<String> commands = COMPOSE.findAll("^    command: \\[(.*)]");
    create(commands.size());
    for (int i = 0; i < commands.size(); i++) {
      List<String> words =
          new ArrayList<>(COMPOSE.find("entrypoint:\\n((?: +- .*\\n)+)").lines().toList());
      words.replaceAll(it -> it.replaceFirst(" +- ", ""));
      words.addAll(DeployFile.words(commands.get(i)));
      containers.get(i).start(List.of(), words, containerSettings(), containers);
    }
    awaitReady();
    for (Container it : containers) {
      Programs.assertHas("registered peers: 3", it.log());
      it.stop(COMPOSE.find("stop_grace_period: (\\d+)s"));
    }
  }

  @Test
  void theManualsRolloutKeepsTheMajorityThoughAPodIsDown() throws Exception {
    startPods(false);
    awaitReady();
    Container down = containers.get(2);
    down.stop(KUBERNETES.find(POD_STOP_SECONDS));
    Path statuses = Files.createFile(folder.resolve("statuses"));
    Path deleted = folder.resolve("deleted");
    Process rollout = startRollout();
    try {
      await().atMost(TIMEOUT).until(() -> Files.readString(statuses).contains("one more peer: no"));
      assertFalse(Files.exists(deleted));
      assertTrue(passes("livenessProbe", containers.get(0)));
      down.startAgain();
      for (Container pod : containers) {
        await().atMost(TIMEOUT).until(() -> Files.exists(deleted));
        assertEquals("pod/" + pod.name(), Files.readString(deleted).strip());
        for (Container it : containers) {
          assertTrue(passes("readinessProbe", it), it.log());
        }
        pod.stop(KUBERNETES.find(POD_STOP_SECONDS));
        Files.delete(deleted);
        pod.startAgain();
      }
      assertEquals(0, rollout.waitFor());
      awaitReady();
    } finally {
      rollout.descendants().forEach(ProcessHandle::destroyForcibly);
      rollout.destroyForcibly();
    }
  }

  @Test
  void smallPodsBecomeReadyAndRemoveNobodyUnderOverload() throws Exception {
    assumeTrue(Cgroup.isAllowed(), "needs the right to make cgroups v1");
    startPods(true);
    awaitReady();
    overload(192, 4_000);
    awaitReady();
    for (Container pod : containers) {
      assertFalse(REMOVAL.matcher(pod.log()).find(), pod.log());
      assertTrue(passes("livenessProbe", pod), pod.log());
    }
  }

  private void create(int count) throws IOException {
    for (int i = 0; i < count; i++) {
      containers.add(new Container("mesh-" + i, image, folder));
    }
  }

  private static String containerSettings() throws IOException {
    return Files.readString(image.home().resolve("config/deploy/container.conf"));
  }

  private void startPods(boolean areSmall) throws IOException {
    create(Integer.parseInt(KUBERNETES.find("^  replicas: (\\d+)")));
    List<String> command = Image.command(DeployFile.words(KUBERNETES.find("args: \\[(.*)]")));
    String settings = KUBERNETES.find("node.conf: \\|\\n((?:    .*\\n)+)");
    for (Container pod : containers) {
      List<String> prefix = List.of();
      if (areSmall) {
        Cgroup cgroup = new Cgroup(pod.name());
        cgroups.add(cgroup);
        prefix = cgroup.prefix();
      }
      pod.start(prefix, command, settings, containers);
    }
  }

  /** Runs the manual's loop with a {@code kubectl} that asks this test to delete a pod. */
  private Process startRollout() throws IOException {
    String kubectl =
        """
        kubectl() {
          case $1 in
            get) printf 'pod/%s\\n' mesh-* ;;
            exec) bash "${2#pod/}/enter" "${@:4}" | tee -a statuses ;;
            delete) echo "$2" >next && mv next deleted && while [[ -e deleted ]]; do sleep 0.1; done ;;
            *) exit 1 ;;
          esac
        }
        """;
    String loop = MANUAL.find("(^    for pod in (?:.+\\n)+)");
    return new ProcessBuilder("bash", "-c", kubectl + containers.get(0).translate(loop, containers))
        .directory(folder.toFile())
        .redirectErrorStream(true)
        .redirectOutput(folder.resolve("rollout.log").toFile())
        .start();
  }

  /** Keeps {@code callers} requests open at the pods, until {@code tasks} tasks are done. */
  private void overload(int callers, int tasks) throws Exception {
    HttpClient admin = client("peer.pem");
    String task = "{\"kind\":\"echo\",\"payload\":\"%s\"}".formatted("x".repeat(2_000));
    Semaphore free = new Semaphore(callers);
    AtomicInteger done = new AtomicInteger();
    for (int i = 0; done.get() < tasks; i++) {
      Container pod = containers.get(i % containers.size());
      assertRunning(pod);
      free.acquire();
      HttpRequest request =
          HttpRequest.newBuilder(pod.url("/v1/tasks?wait=20s"))
              .header("Content-Type", "application/json")
              .timeout(Duration.ofMinutes(1))
              .POST(BodyPublishers.ofString(task))
              .build();
      CompletableFuture<?> _ =
          admin
              .sendAsync(request, BodyHandlers.discarding())
              .thenAccept(answer -> done.addAndGet(answer.statusCode() == 200 ? 1 : 0))
              .whenComplete((any, failure) -> free.release());
    }
    free.acquire(callers);
  }

  private void awaitReady() throws IOException {
    for (Container it : containers) {
      await()
          .atMost(TIMEOUT)
          .pollInterval(Duration.ofSeconds(2))
          .until(() -> !it.isRunning() || passes("readinessProbe", it));
      assertRunning(it);
    }
  }

  private static void assertRunning(Container container) throws IOException {
    if (!container.isRunning()) {
      throw new AssertionError(container.name() + " has ended:\n" + container.log());
    }
  }

  private static boolean passes(String probe, Container container) throws InterruptedException {
    String path =
        KUBERNETES.find(probe + ":\\n +httpGet: \\{ scheme: HTTPS, port: https, path: (\\S+) }");
    HttpRequest request =
        HttpRequest.newBuilder(container.url(path)).timeout(Duration.ofMinutes(1)).build();
    try {
      return stranger.send(request, BodyHandlers.discarding()).statusCode() < 400;
    } catch (IOException e) {
      return false;
    }
  }

  private static HttpClient client(String keyFile) {
    return HttpClient.newBuilder()
        .version(HttpClient.Version.HTTP_1_1)
        .sslContext(Credentials.of(image.keys().resolve(keyFile)).tls().orElseThrow())
        .build();
  }
}
