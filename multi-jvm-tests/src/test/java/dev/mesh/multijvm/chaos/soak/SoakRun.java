package dev.mesh.multijvm.chaos.soak;

import com.typesafe.config.ConfigFactory;
import dev.mesh.multijvm.chaos.MemoryLoad;
import dev.mesh.multijvm.chaos.MemoryRound;
import dev.mesh.testkit.PeerLogs;
import dev.mesh.testkit.TestClient;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;

/**
 * Runs tasks, workflows, sagas, drawn programs, schedules, locks and writes while one fault follows
 * another. During a fault, the healthy peers must accept writes. After its repair, the mesh must
 * become healthy, and everything so far is checked. A violation is recorded, and the run goes on as
 * long as the mesh recovers. Used by one thread.
 */
final class SoakRun {
  /** A shorter run ends before its warm-up does, so its resources are not judged. */
  private static final Duration MIN_LEVEL_RUN = Duration.ofMinutes(45);

  /** Faults last up to this time, which is three time-outs of the failure detection. */
  private static final int MAX_FAULT_SECONDS = 30;

  private static final int GROUPS =
      ConfigFactory.defaultReference().getInt("mesh.replication.groups");

  private final SoakMesh mesh;
  private final Findings findings;
  private final Random random;
  private final Faults faults;
  private final Backlog backlog;
  private final TaskLoad tasks;
  private final SagaLoad sagas;
  private final ProgramLoad programs;
  private final LockLoad locks;
  private final List<Resources> resources;
  private final List<MemoryRound> rounds = new ArrayList<>();

  private SoakRun(SoakMesh mesh, Findings findings, Effects effects, long seed) throws IOException {
    this.mesh = mesh;
    this.findings = findings;
    this.random = new Random(seed);
    this.backlog = new Backlog(mesh, random.nextLong());
    this.faults = new Faults(mesh, findings, backlog, random.nextLong());
    this.tasks = new TaskLoad(mesh, findings, effects, random.nextLong());
    this.locks = new LockLoad(mesh, findings, random.nextLong());
    this.sagas = new SagaLoad(mesh, findings, seed);
    this.programs = new ProgramLoad(mesh, findings, seed);
    this.resources =
        mesh.peers().stream()
            .limit(SoakMesh.ELDERS)
            .map(it -> new Resources(it, findings))
            .toList();
  }

  /** Takes a folder, the minutes and the seed. Exits with code 0 if nothing was violated. */
  public static void main(String[] args) {
    Findings findings = new Findings();
    Duration duration = Duration.ofMinutes(Long.parseLong(args[1]));
    long seed = Long.parseLong(args[2]);
    String replay =
        "-Dmesh.chaos.minutes=%d -Dmesh.chaos.seed=%d".formatted(duration.toMinutes(), seed);
    findings.note("the run begins: " + replay);
    findings.attempt("the run", () -> run(Path.of(args[0]), findings, duration, seed));
    List<String> violations = findings.violations();
    findings.note("in all: " + findings.counts());
    violations.stream().limit(10).forEach(findings::note);
    findings.note("the run has ended with %d violations: %s".formatted(violations.size(), replay));
    System.exit(violations.isEmpty() ? 0 : 1);
  }

  private static void run(Path folder, Findings findings, Duration duration, long seed)
      throws IOException, InterruptedException {
    Machine.prepareNamespaces(folder);
    Effects effects = new Effects(PeerLogs.of(ChaosSoak.NAME, "effects"));
    try (SoakMesh mesh = new SoakMesh(folder, effects.file())) {
      for (SoakMesh.Peer peer : mesh.peers()) {
        mesh.start(peer);
      }
      mesh.awaitHealthy();
      new SoakRun(mesh, findings, effects, seed).run(duration);
    }
  }

  /** Injects every kind of fault once, and goes on until the duration has passed. */
  private void run(Duration duration) {
    tasks.start();
    backlog.renew();
    Instant end = Instant.now().plus(duration);
    boolean hasRecovered = true;
    while (hasRecovered
        && (rounds.size() < Faults.Kind.values().length || Instant.now().isBefore(end))) {
      hasRecovered = round(duration.isZero() ? 1 : MAX_FAULT_SECONDS);
    }
    findings.beginFault("the end");
    findings.attempt("the locks", locks::finish);
    findings.attempt("the tasks", tasks::finish);
    findings.attempt("the sagas", sagas::finish);
    findings.attempt("the programs", programs::finish);
    if (hasRecovered) {
      findings.attempt("the backlog", backlog::check);
      rounds.forEach(round -> findings.attempt("the old writes", () -> checkAgain(round)));
    }
    if (hasRecovered && duration.compareTo(MIN_LEVEL_RUN) >= 0) {
      resources.forEach(peer -> findings.attempt("the resources", peer::checkLevel));
    } else {
      findings.note("the run was too short to judge the resources");
    }
  }

  /** Runs one fault and the checks after it. Returns whether the mesh has recovered. */
  private boolean round(int maxFaultSeconds) {
    Faults.Plan plan = faults.next();
    Duration duration = Duration.ofSeconds(1 + random.nextInt(maxFaultSeconds));
    boolean hitsLeader = random.nextBoolean();
    MemoryLoad.Shape shape = new MemoryLoad.Shape(4, 3, Duration.ofMillis(250), random.nextInt());
    String name = "soak-" + (rounds.size() + 1);
    MemoryRound round = new MemoryRound(name, mesh.addresses(), shape, Caller.TIMEOUT);
    rounds.add(round);
    List<Integer> all = IntStream.range(0, SoakMesh.PEERS).boxed().toList();
    findings.attempt("writes before the fault", () -> round.awaitWrites(all, 1));
    findings.beginFault(name + " " + plan.kind());
    if (hitsLeader) {
      findings.attempt("the transfer", () -> offerLead(mesh.peer(plan.victims().get(0))));
    }
    findings.attempt("the fault", () -> disturb(name, round, plan, duration));
    boolean hasRecovered = recover();
    findings.attempt("the history", () -> round.check(hasRecovered ? mesh.addresses() : List.of()));
    findings.attempt("the effects", tasks::checkEffects);
    locks.check();
    resources.forEach(peer -> findings.attempt("the sample", peer::sample));
    findings.note(
        "so far: %d violations, %s".formatted(findings.violations().size(), findings.counts()));
    return hasRecovered;
  }

  /** Asks for a peer to lead the groups of the tasks and the locks. The mesh may refuse. */
  private void offerLead(SoakMesh.Peer peer) {
    TestClient client = peer.process().client();
    String to = "{\"to\": \"%s\"}".formatted(client.id());
    client.leaders().keySet().stream()
        .filter(group -> group > GROUPS)
        .forEach(group -> client.post("/v1/consensus/" + group + "/transfer", to));
  }

  private void disturb(String name, MemoryRound round, Faults.Plan plan, Duration duration)
      throws Exception {
    Faults.Injected fault = faults.inject(plan);
    Instant end = Instant.now().plus(duration);
    findings.count(plan.kind().name(), 1);
    findings.note(
        "%s %s for %d s: %s"
            .formatted(name, plan.kind(), duration.toSeconds(), fault.description()));
    round.note(fault.description());
    findings.attempt("writes during the fault", () -> round.awaitWrites(fault.healthy(), 1));
    Thread.sleep(Math.max(0, Duration.between(Instant.now(), end).toMillis()));
    findings.note("the repair begins");
    round.note("the repair begins");
    fault.repair().run();
  }

  /**
   * Waits for a healthy mesh. After a failure, starts the peers that have ended, and waits again.
   */
  private boolean recover() {
    Findings.Work wait =
        () -> {
          mesh.awaitHealthy();
          findings.note("the mesh is healthy");
        };
    return findings.attempt("the recovery", wait)
        || (findings.attempt("the restart", this::startEnded)
            && findings.attempt("the second recovery", wait));
  }

  private void startEnded() throws IOException {
    for (SoakMesh.Peer peer : mesh.ended()) {
      findings.violation(peer.name() + " has ended by itself: " + peer.process().jvm().logTail());
      mesh.start(peer);
    }
  }

  /** Checks that the writes of a round have outlasted all later faults. */
  private void checkAgain(MemoryRound round) {
    try (round) {
      MemoryRound.Counts counts =
          round.check(List.of(mesh.peer(SoakMesh.PEERS - 1).process().address()));
      findings.count("memory operations", counts.operations());
      findings.count("memory operations that failed", counts.failed());
      findings.count("memory operations without an answer", counts.unknown());
    }
  }
}
